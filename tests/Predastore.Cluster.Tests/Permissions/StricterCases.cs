using Predastore.Cluster.Tests.Manual;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>Where Predastore denies what MinIO allows. Each text begins an item of the list in the manual.</summary>
internal static class StricterCases
{
    public const string AnonymousVersions = "**Versions for anonymous callers.**";

    private const string Uploads = "**Uploads that set more.**";

    public static readonly (string Text, Func<PolicyCase, Probe, bool> Covers)[] OfUsers =
    [
        (Uploads, (policy, probe) => SetsMore(probe) && (policy.Form == PolicyForm.Only
            ? policy.Actions is "PutObject" or "PutObject*" or "*Object" or "CreateBucket" || policy.Scope == "/in/*"
            : policy.Actions is "PutObjectTagging" or "PutObjectLegalHold" or "GetObjectTagging" or "PutBucketPolicy" or "*Policy"
                or "Put*" or "PutObject*" || policy.Scope == "")),
        ("**ACLs, and settings that MinIO lacks.**", (policy, probe) => (probe.StandIn is not null || NamesAcl(probe))
            && (policy.Actions.Contains('*', StringComparison.Ordinal)
                || policy is { Form: PolicyForm.Only, Actions: "PutBucketPolicy" }
                || (policy is { Form: PolicyForm.Only, Actions: "GetBucketPolicy" } && probe.StandIn is not null))),
        ("**CORS.**", (policy, probe) => probe.Has("?cors") && !probe.Has("GET")
            && policy.Actions is "PutBucketCors" or "DeleteBucketCors" or "Put*" or "Delete*"),
        ("**Excluded actions on versions.**", (policy, probe) => policy.Form is PolicyForm.Deny or PolicyForm.NotAction
            && probe.Name.Contains("versionId", StringComparison.OrdinalIgnoreCase)
            && policy.Actions.Contains("ObjectV", StringComparison.Ordinal)),
        ("**Attributes of a version.**", (policy, probe) => probe.Has("versionId") && probe.Has("&attributes")
            && (policy.Form == PolicyForm.Only ? policy.Actions == "GetObjectV*" : policy.Actions is "GetObject" or "*Object")),
        ("**Listings.**", (policy, probe) => policy.Form != PolicyForm.Only
            && policy.Actions is "ListBucket" or "ListBucketVersions" or "ListAllMyBuckets" or "List*"
            && (probe.Has("versions") || probe.Has("GET /?"))),
        ("**Shortening a retention.**", (_, probe) => probe.Has("?retention") && probe.Has("bypass")),
    ];

    /// <summary>True for an upload or CreateBucket with a public ACL, tags or a legal hold. A copy sets tags too.</summary>
    public static bool SetsMore(Probe probe) => !NamesAcl(probe) && (probe.Has("public-read") || probe.Has(Probe.Grant)
        || probe.Has(Probe.Tagged) || probe.Has("lock-legal-hold") || probe.Has("/in/copy")
        || probe.Has("copy-source: /{plain}/in/k,"));

    /// <summary>The list in the manual has these cases and no others.</summary>
    public static void RequireInManual()
    {
        IEnumerable<string> listed = PageRunner.Read("reference/minio.md")
            .Split("### Where Predastore is stricter")[1].Split("\n#")[0].Split('\n')
            .Where(line => line.StartsWith("- ", StringComparison.Ordinal)).Select(line => $"**{line.Split("**")[1]}**");
        Assert.Equal(OfUsers.Select(rule => rule.Text).Append(AnonymousVersions), listed);
    }

    private static bool NamesAcl(Probe probe) => probe.Line.EndsWith("acl", StringComparison.Ordinal);
}
