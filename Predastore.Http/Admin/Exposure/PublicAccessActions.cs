using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Exposure;

/// <summary>What anonymous callers can reach, and the settings and repairs that close it.</summary>
public static class PublicAccessActions
{
    public static readonly AdminContract<ExposureRequest, ExposureReport> List = new(
        "public-access/list", AdminEffect.Reads, ExposureJson.Default.ExposureRequest, ExposureJson.Default.ExposureReport,
        "Show what anonymous callers and all authenticated users can access, and why.")
    {
        Needs = ["admin:ExplainAccess"],
        PagedList = "buckets",
        IsStrict = true,
        Flags =
        [
            new("--bucket BUCKET", "Only this bucket."),
            new("--scan N", "Read the ACLs of at most this many versions in each bucket.")
            { Default = ExposureRequest.DefaultScan },
        ],
        Examples = ["public-access list"],
    };

    public static readonly AdminContract<PublicAclChange, PublicAclState> Set = new(
        "public-access/set", AdminEffect.Converges, ExposureJson.Default.PublicAclChange, ExposureJson.Default.PublicAclState,
        "Ignore or honour public ACLs, in all buckets of all accounts or in one bucket.")
    {
        Needs = ["admin:ManageBucketAccess"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags =
        [
            new("--acls ignore|honour", "What to do with public ACLs.") { IsRequired = true },
            new("--bucket BUCKET", "Only this bucket. Default: all buckets."),
        ],
        Examples = ["public-access set --acls ignore --bucket photos"],
    };

    public static readonly AdminContract<AccessRepairRequest, AccessRepairReport> Repair = new(
        "public-access/repair", AdminEffect.Changes, ExposureJson.Default.AccessRepairRequest,
        ExposureJson.Default.AccessRepairReport,
        "Find and close unintended public access left by migrations, imports and replication in version 0.3.0.")
    {
        Needs = ["admin:ManageBucketAccess"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        PagedList = "findings",
        Flags =
        [
            new("--apply", "Apply the repairs. The exit code is 1 while findings remain."),
            new("--bucket NAME", "This bucket came from MinIO: ignore its public ACLs and fix its policy.", "buckets"),
            new("--remote NAME", "The source of the migrations from this remote was MinIO.", "remotes"),
            new("--replicas NAME", "Remove the public ACLs of all replicas in this bucket."),
            new("--policy NAME", "This policy, or this key's policy, came from MinIO. '*' means all.", "policies"),
        ],
        Examples = ["public-access repair --apply"],
    };

    internal static AdminContract[] All => [List, Set, Repair];
}

/// <summary>Requests one page of the public access report.</summary>
/// <param name="Bucket">Only this bucket; null for all.</param>
/// <param name="Scan">The maximum number of versions per bucket whose ACLs are read.</param>
/// <param name="After"><see cref="ExposureReport.Next"/> of the previous page.</param>
public sealed record ExposureRequest(string? Bucket = null, long Scan = ExposureRequest.DefaultScan, ScanCursor? After = null)
{
    public const long DefaultScan = 1_000_000;
}

/// <summary>A page of buckets, sorted by name. It is empty while a large bucket is being scanned.</summary>
/// <param name="StoreIgnoresPublicAcls">The store-wide setting.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record ExposureReport(bool StoreIgnoresPublicAcls, IReadOnlyList<BucketExposure> Buckets, ScanCursor? Next);

/// <summary>Where a scan continues. Send it back unchanged.</summary>
/// <param name="SoFar">Null if the bucket is finished.</param>
public sealed record ScanCursor(string Bucket, string Key = "", string Version = "", ObjectAclScan? SoFar = null);

/// <summary>The public access to one bucket.</summary>
/// <param name="Access">
/// <c>public</c>, <c>private</c>, or <c>unknown</c> if nothing public was found but not all object ACLs were read.
/// </param>
/// <param name="Grants">Statements of its policy and grants of its ACL that apply to everybody.</param>
/// <param name="AclsIgnoredBy">The setting that disables public ACLs; null if they are honoured.</param>
/// <param name="Objects">Null if object ACLs were not read, for example because they are ignored.</param>
/// <param name="Website">True if it is served as a website.</param>
/// <param name="Reasons">The findings as sentences.</param>
public sealed record BucketExposure(
    string Name, string Account, string Access, IReadOnlyList<PublicGrant> Grants, string? AclsIgnoredBy, ObjectAclScan? Objects,
    bool Website, IReadOnlyList<string> Reasons)
{
    public const string Public = "public", Private = "private", Unknown = "unknown";
}

/// <summary>A policy statement or an ACL grant that applies to everybody.</summary>
/// <param name="Source">"bucket ACL", or the statement of the bucket policy.</param>
/// <param name="Who"><c>anonymous</c>, which includes everybody, or <c>authenticated</c> for every user of every account.</param>
/// <param name="Allows">False for a Deny, which limits the other entries.</param>
/// <param name="Actions">The first one is "all except" for NotAction.</param>
/// <param name="Resources">Like photos/2026/*. The first one is "all except" for NotResource.</param>
/// <param name="BlockedBy">The setting that disables the grant; null if it is in effect.</param>
public sealed record PublicGrant(
    string Source, string Who, bool Allows, IReadOnlyList<string> Actions, IReadOnlyList<string> Resources,
    IReadOnlyList<string> Conditions, string? BlockedBy)
{
    public const string Anonymous = "anonymous", Authenticated = "authenticated";
}

/// <summary>The versions with a public ACL among those that were read.</summary>
/// <param name="Scanned">Versions and delete markers that were read.</param>
/// <param name="Complete">True if all versions were read.</param>
/// <param name="Current">Current versions with a public ACL.</param>
/// <param name="Noncurrent">Noncurrent versions with a public ACL. They can be read by version ID.</param>
/// <param name="Replicas">How many of the public versions are replicas that arrived with that ACL.</param>
/// <param name="EditedReplicas">
/// How many of the public versions are replicas whose ACL was set by a store other than their origin.
/// </param>
/// <param name="Examples">The first five public versions.</param>
public sealed record ObjectAclScan(
    long Scanned, bool Complete, long Current, long Noncurrent, long Replicas, long EditedReplicas,
    IReadOnlyList<PublicObject> Examples);

/// <summary>A version with a public ACL.</summary>
/// <param name="Who">anonymous or authenticated.</param>
/// <param name="Permissions">READ, READ_ACP, WRITE_ACP or FULL_CONTROL.</param>
public sealed record PublicObject(string Key, string VersionId, bool Current, string Who, IReadOnlyList<string> Permissions);

/// <summary>The new setting.</summary>
/// <param name="Acls"><c>ignore</c> or <c>honour</c>.</param>
/// <param name="Bucket">Sets IgnorePublicAcls of this bucket; null for the store-wide setting.</param>
public sealed record PublicAclChange(string? Acls = null, string? Bucket = null);

/// <summary>What is in effect after the change.</summary>
/// <param name="Bucket">Null for the store-wide setting.</param>
/// <param name="IgnoredBy">The setting that disables public ACLs; null if they are honoured.</param>
public sealed record PublicAclState(string? Bucket, string? IgnoredBy);

/// <summary>Requests one page of the repair. Access that may be intended is changed only if one of the lists names it.</summary>
/// <param name="Apply">False for a dry run.</param>
/// <param name="Buckets">Buckets that came from MinIO: they ignore public ACLs, and their policies are repaired.</param>
/// <param name="Remotes">Migration sources that were MinIO servers and can no longer be queried.</param>
/// <param name="Replicas">Buckets in which all replicas lose their public ACLs.</param>
/// <param name="Policies">Policies and access keys that came from MinIO; * for all.</param>
/// <param name="After"><see cref="AccessRepairReport.Next"/> of the previous page.</param>
public sealed record AccessRepairRequest(
    bool Apply = false, IReadOnlyList<string>? Buckets = null, IReadOnlyList<string>? Remotes = null,
    IReadOnlyList<string>? Replicas = null, IReadOnlyList<string>? Policies = null, ScanCursor? After = null);

/// <summary>A page of findings.</summary>
/// <param name="Applied">False after a dry run.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record AccessRepairReport(bool Applied, IReadOnlyList<AccessFinding> Findings, ScanCursor? Next);

/// <summary>Access that may be public by mistake.</summary>
/// <param name="Kind">bucket-policy, public-acls, replicas, policy or key.</param>
/// <param name="Name">The name of the bucket, policy or access key.</param>
/// <param name="State">repaired, repairable, unconfirmed or failed.</param>
/// <param name="Text">What is exposed, and what the repair does.</param>
public sealed record AccessFinding(string Kind, string Name, string Account, string State, string Text)
{
    public const string Repaired = "repaired", Repairable = "repairable", Unconfirmed = "unconfirmed", Failed = "failed";

    /// <summary>The flag that confirms the repair, or why it failed.</summary>
    public string? Advice { get; init; }

    /// <summary>The policy document before the repair.</summary>
    public string? Before { get; init; }

    /// <summary>The policy document after the repair; empty if no statement is left.</summary>
    public string? After { get; init; }
}

/// <summary>The JSON form of these actions, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ExposureRequest))]
[JsonSerializable(typeof(ExposureReport))]
[JsonSerializable(typeof(PublicAclChange))]
[JsonSerializable(typeof(PublicAclState))]
[JsonSerializable(typeof(AccessRepairRequest))]
[JsonSerializable(typeof(AccessRepairReport))]
public sealed partial class ExposureJson : JsonSerializerContext;
