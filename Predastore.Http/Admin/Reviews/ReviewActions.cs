using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Reviews;

/// <summary>Who can use a bucket, and what a user can do.</summary>
public static class ReviewActions
{
    public static readonly AdminContract<BucketReviewRequest, BucketReview> Bucket = new(
        "access/bucket", AdminEffect.Reads, ReviewJson.Default.BucketReviewRequest, ReviewJson.Default.BucketReview,
        "Show who can use a bucket, and why: users, roles, keys, other accounts and anonymous callers.")
    {
        Needs = ["admin:ExplainAccess", "admin:ListUsers"],
        PagedList = "callers",
        IsStrict = true,
        Flags = [new("--bucket BUCKET", "The bucket.") { IsRequired = true, RefusesEmpty = true }],
        Examples = ["access bucket photos"],
    };

    public static readonly AdminContract<UserReviewRequest, UserReview> User = new(
        "access/user", AdminEffect.Reads, ReviewJson.Default.UserReviewRequest, ReviewJson.Default.UserReview,
        "Show a user's groups, policies, keys and roles, and the user's effective permissions in each bucket.")
    {
        Needs = ["admin:ExplainAccess", "admin:GetUser"],
        PagedList = "buckets",
        IsStrict = true,
        Flags =
        [
            new("--name NAME", "The user. A user of the directory is ldap:LOGIN.") { IsRequired = true, RefusesEmpty = true },
            new("--key ID", "Show the permissions of this access key of the user.") { RefusesEmpty = true },
            new("--account ID", "The account. Default: the store's first account.") { RefusesEmpty = true },
        ],
        Examples = ["user show ann"],
    };

    internal static AdminContract[] All => [Bucket, User];
}

/// <summary>Requests one page of the callers who can use a bucket.</summary>
/// <param name="After"><see cref="BucketReview.Next"/> of the previous page.</param>
public sealed record BucketReviewRequest(string Bucket = "", string? After = null);

/// <summary>A page of the callers who may perform at least one action in a bucket. It can be empty and not the last.</summary>
/// <param name="Account">The owner of the bucket.</param>
/// <param name="Notes">What the review does not cover. Only the first page has them.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record BucketReview(
    string Bucket, string Account, IReadOnlyList<CallerAccess> Callers, IReadOnlyList<string> Notes, string? Next);

/// <summary>A caller, and what the caller may do in the bucket.</summary>
/// <param name="Kind">
/// <c>anonymous</c>, <c>root</c>, <c>user</c>, <c>group</c> for any member of an LDAP group, <c>role</c>, <c>service</c>, or
/// <c>key</c> for a restricted access key or a stored key of a root.
/// </param>
/// <param name="Name">Of a root, the name of its account.</param>
/// <param name="Account">Empty for anonymous callers and services.</param>
/// <param name="About">Whose key it is, or whom a role trusts; otherwise empty.</param>
public sealed record CallerAccess(string Kind, string Name, string Account, string About, BucketPermissions Permissions);

/// <summary>What one caller may do in one bucket.</summary>
/// <param name="List">s3:ListBucket and s3:ListBucketVersions.</param>
/// <param name="Read">s3:GetObject and s3:GetObjectVersion.</param>
/// <param name="Write">s3:PutObject.</param>
/// <param name="Delete">s3:DeleteObject and s3:DeleteObjectVersion.</param>
/// <param name="SetPolicy">s3:PutBucketPolicy and s3:DeleteBucketPolicy, with which a caller can gain the rest.</param>
/// <param name="OtherActions">The other actions that are allowed for at least some requests.</param>
/// <param name="Reasons">The statements and ACLs that decide, as sentences.</param>
public sealed record BucketPermissions(
    Permission List, Permission Read, Permission Write, Permission Delete, Permission SetPolicy,
    IReadOnlyList<string> OtherActions, IReadOnlyList<string> Reasons);

/// <summary>Whether an action is allowed.</summary>
/// <param name="Allowed">
/// <c>yes</c> for every request, <c>no</c> for none, or <c>depends</c> if the object's key or a condition decides.
/// </param>
/// <param name="Prefixes">With <c>depends</c>: the prefixes below which every request is allowed.</param>
/// <param name="OnlyPrefixes">True if no request outside these prefixes is allowed.</param>
public sealed record Permission(string Allowed, IReadOnlyList<string> Prefixes, bool OnlyPrefixes = false)
{
    public const string Yes = "yes", No = "no", Depends = "depends";
}

/// <summary>Requests a user, with one page of the buckets that the user can use.</summary>
/// <param name="Name">The user.</param>
/// <param name="Key">An access key of the user, whose own policy then applies as well.</param>
/// <param name="Account">Default: the store's first account.</param>
/// <param name="After"><see cref="UserReview.Next"/> of the previous page.</param>
public sealed record UserReviewRequest(string Name = "", string? Key = null, string? Account = null, string? After = null);

/// <summary>A user and their effective permissions.</summary>
/// <param name="Disabled">True if the user or one of their groups is disabled, so that no key of the user works.</param>
/// <param name="Boundary">The permissions boundary; null for none.</param>
/// <param name="Roles">The ARNs of the roles that the user may assume in some request. Only on the first page.</param>
/// <param name="AdminActions">The admin actions that are allowed for at least some requests.</param>
/// <param name="AccountActions">The same for creating and listing buckets, and for the IAM actions that a policy allows.</param>
/// <param name="Buckets">The buckets of all accounts in which at least one action is allowed.</param>
/// <param name="Notes">What the review does not cover.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record UserReview(
    string Name, string Arn, string Account, bool Disabled, IReadOnlyList<string> Groups, IReadOnlyList<HeldPolicy> Policies,
    string? Boundary, IReadOnlyList<HeldKey> Keys, IReadOnlyList<string> Roles, IReadOnlyList<string> AdminActions,
    IReadOnlyList<string> AccountActions, IReadOnlyList<UsableBucket> Buckets, IReadOnlyList<string> Notes, string? Next);

/// <summary>A policy of a user.</summary>
/// <param name="Group">The group through which the user has it; null for the user's own.</param>
public sealed record HeldPolicy(string Name, bool Inline, string? Group);

/// <summary>An access key of a user.</summary>
/// <param name="State"><c>active</c>, <c>disabled</c> or <c>expired</c>.</param>
/// <param name="Restricted">True if it has a policy of its own, and so may do less than the user.</param>
/// <param name="LastUsed">To the hour; null if no use was recorded.</param>
public sealed record HeldKey(string Id, string State, bool Restricted, DateTimeOffset? LastUsed);

/// <summary>A bucket, and what the user may do in it.</summary>
/// <param name="Account">The owner of the bucket.</param>
public sealed record UsableBucket(string Name, string Account, BucketPermissions Permissions);

/// <summary>The JSON form of these, made without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(BucketReviewRequest))]
[JsonSerializable(typeof(BucketReview))]
[JsonSerializable(typeof(UserReviewRequest))]
[JsonSerializable(typeof(UserReview))]
public sealed partial class ReviewJson : JsonSerializerContext;
