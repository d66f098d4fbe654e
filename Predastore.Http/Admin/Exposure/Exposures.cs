using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Admin.Exposure;

/// <summary>Describes the public access to a bucket, for the command line and the console alike.</summary>
internal static class Exposures
{
    /// <param name="objects">Null if object ACLs were not read.</param>
    /// <param name="mayRead">Says whether the reader has a permission on the bucket. Without it, that part is left out.</param>
    public static BucketExposure Of(Gate gate, BucketRow bucket, ObjectAclScan? objects, Func<string, bool> mayRead)
    {
        BucketRules rules = gate.Rules.Of(bucket);
        string? ignoredBy = PublicAclSettings.IgnoredBy(gate, bucket);
        bool seesPolicy = mayRead("s3:GetBucketPolicy"), seesAcl = mayRead("s3:GetBucketAcl");
        bool seesBlocks = mayRead("s3:GetBucketPublicAccessBlock") && mayRead("s3:GetBucketOwnershipControls");
        bool website = rules.Website is not null && mayRead("s3:GetBucketWebsite");
        PublicGrant[] all = [.. PublicGrants.OfPolicy(bucket, rules), .. PublicGrants.OfAcl(bucket, ignoredBy)];
        PublicGrant[] grants = [.. all.Where(
            grant => (grant.Source == PublicGrants.BucketAcl ? seesAcl : seesPolicy) && (seesBlocks || grant.BlockedBy is null))];
        ignoredBy = seesBlocks ? ignoredBy : null;

        // A limited user is still warned of a public bucket, since an unsigned request would tell them as much.
        bool isPublic = all.Any(grant => grant is { Allows: true, BlockedBy: null })
            || objects is { Current: > 0 } or { Noncurrent: > 0 };
        bool seesAll = seesPolicy && seesAcl && (ignoredBy is not null || objects is not null);
        string access = isPublic ? BucketExposure.Public
            : seesAll && objects is not { Complete: false } ? BucketExposure.Private
            : BucketExposure.Unknown;
        List<string> reasons = [.. grants.Select(Describe)];
        if (objects is not null)
            reasons.AddRange(Describe(objects));
        if (website)
            reasons.Add("Website: anonymous callers can see its redirects and the objects that they may read.");
        if (ignoredBy is not null)
            reasons.Add($"Public ACLs have no effect, because of {ignoredBy}.");
        if (!seesAll)
            reasons.Add("Your key is not allowed to read all policies and ACLs of this bucket, so this list may be incomplete.");
        return new BucketExposure(bucket.Name, bucket.Owner, access, grants, ignoredBy, objects, website, reasons);
    }

    private static string Describe(PublicGrant grant)
    {
        string conditions = grant.Conditions.Count == 0 ? "" : $", if {string.Join(" and ", grant.Conditions)}";
        return $"{char.ToUpperInvariant(grant.Source[0])}{grant.Source[1..]}: {(grant.Allows ? "allows" : "denies")} "
            + $"{Name(grant.Who)} {List(grant.Actions)} on {List(grant.Resources)}{conditions}."
            + (grant.BlockedBy is null ? "" : $" No effect, because of {grant.BlockedBy}.");
    }

    public static IEnumerable<string> Describe(ObjectAclScan scan)
    {
        if (scan.Current + scan.Noncurrent > 0)
        {
            long replicas = scan.Replicas + scan.EditedReplicas;
            yield return $"Object ACLs: public on {Plural.Count(scan.Current, "current version")} and "
                + $"{Plural.Count(scan.Noncurrent, "noncurrent version")}"
                + (replicas > 0 ? $", among them {Plural.Count(replicas, "replica")}." : ".");
        }

        foreach (PublicObject one in scan.Examples)
        {
            yield return $"Object ACL of {one.Key}{(one.Current ? "" : $" (version {one.VersionId})")}: "
                + $"{List(one.Permissions)} for {Name(one.Who)}.";
        }

        if (!scan.Complete)
            yield return $"The scan of object ACLs stopped after {Plural.Count(scan.Scanned, "version")}. Others may be public.";
    }

    private static string Name(string who) => who == PublicGrant.Anonymous ? "anonymous callers" : "any authenticated user";

    public static string List(IReadOnlyList<string> names)
        => names is [PublicGrants.AllExcept, ..] ? $"{names[0]} {string.Join(", ", names.Skip(1))}" : string.Join(", ", names);
}
