using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Predastore.Actors.Metadata.Queries;

namespace Predastore.Http.Admin.Users;

/// <summary>Identities and rights, in any account.</summary>
public static class IdentityActions
{
    public static readonly AdminContract<IdentityCall, IdentityAnswer> Read = new(
        "identity/read", AdminEffect.Reads, IdentityAdminJson.Default.IdentityCall, IdentityAdminJson.Default.IdentityAnswer,
        "Call a read-only IAM action or admin-only identity action: one whose name begins with Get, List or Find.");

    public static readonly AdminContract<IdentityCall, IdentityAnswer> Change = new(
        "identity/change", AdminEffect.Changes, IdentityAdminJson.Default.IdentityCall, IdentityAdminJson.Default.IdentityAnswer,
        "Call any IAM action or admin-only identity action as the root of an account.")
    { UnderLock = LockRule.Allowed, Check = IdentityParameters.Check, MayChangeNothing = true };

    public static readonly AdminContract<ImportRequest, ImportAnswer> Import = new(
        "identity/import", AdminEffect.Converges, IdentityAdminJson.Default.ImportRequest, IdentityAdminJson.Default.ImportAnswer,
        "Import policies, groups, users, keys and buckets, and report the outcome for each.")
    {
        Needs = ["admin:ImportIAM", "admin:ImportBucketMetadata"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Examples = ["import minio --iam old-iam-info.zip --buckets old-bucket-metadata.zip --dry-run"],
    };

    public static readonly AdminContract<AuditQuestion, AuditAnswer> Audit = new(
        "identity/audit", AdminEffect.Reads, IdentityAdminJson.Default.AuditQuestion, IdentityAdminJson.Default.AuditAnswer,
        "Show the audit trail: who changed permissions and settings, newest first.")
    {
        Needs = ["admin:GetAuditTrail"],
        Flags =
        [
            new("--limit N", $"How many entries to show. At most {MetadataQueries.RowsMax} per page.") { Default = 50 },
            new("--before NUMBER", "Show only entries with a lower number, to get the next page."),
        ],
        Examples = ["audit --limit 100"],
    };

    public static readonly AdminContract<AccessQuestion, AccessAnswer> Explain = new(
        "access/explain", AdminEffect.Reads, IdentityAdminJson.Default.AccessQuestion, IdentityAdminJson.Default.AccessAnswer,
        "Check whether a caller may perform an action, and show which statement decided.")
    {
        Needs = ["admin:ExplainAccess"],
        Flags =
        [
            new("--account ID", "The account. Default: the store's first account."),
            new("--user NAME", "The user who sends the request. Default: the account's root.") { RefusesEmpty = true },
            new("--key ID", "An access key instead of a user.") { RefusesEmpty = true },
            new("--session-token TOKEN", "The token, if the access key is temporary.") { RefusesEmpty = true },
            new("--anonymous", "Evaluate an anonymous (unsigned) request."),
            new("--action ACTION", "The action, such as s3:GetObject.") { IsRequired = true },
            new("--resource ARN", "The resource, such as arn:aws:s3:::BUCKET/KEY. Only an admin action needs none."),
        ],
        Examples = ["access explain --user ann --action s3:GetObject --resource arn:aws:s3:::photos/cat.jpg"],
    };

    public static readonly AdminContract<BucketPolicyChange, BucketPolicyChange> BucketPolicy = new(
        "bucket/policy", AdminEffect.Changes,
        IdentityAdminJson.Default.BucketPolicyChange, IdentityAdminJson.Default.BucketPolicyChange,
        "Show, set or remove the policy of any bucket, even one that locks out its owner.")
    {
        Needs = ["admin:ManageBucketAccess"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags = [new("--bucket BUCKET", "The bucket.") { IsRequired = true }],
        Examples =
        [
            "bucket-policy show --bucket photos",
            "bucket-policy set --bucket photos --file public.json",
            "bucket-policy remove --bucket photos",
        ],
    };

    internal static AdminContract[] All => [Read, Change, Import, Audit, Explain, BucketPolicy];

    /// <summary>True if <see cref="Read"/> takes this action of the IAM API.</summary>
    public static bool IsReading(string action)
        => action.StartsWith("Get", StringComparison.Ordinal) || action.StartsWith("List", StringComparison.Ordinal)
            || action.StartsWith("Find", StringComparison.Ordinal);
}

/// <summary>A call of an IAM action, or of an admin-only identity action, in any account.</summary>
public sealed record IdentityCall
{
    /// <summary>The account ID. Default: the store's first account.</summary>
    public string? Account { get; init; }

    /// <summary>The action, such as <c>CreateUser</c> or <c>AddUser</c>.</summary>
    public string Action { get; set; } = "";

    /// <summary>Its parameters, named as in the IAM API.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; set; } = new Dictionary<string, string>();
}

/// <summary>The result of an identity call.</summary>
/// <param name="Result">Elements of the result by name; lists are arrays.</param>
public sealed record IdentityAnswer(JsonObject Result);

/// <summary>Asks whether a caller may perform an action, and why.</summary>
public sealed record AccessQuestion
{
    /// <summary>The account of the user. Default: the store's first account.</summary>
    public string? Account { get; init; }

    /// <summary>A user name. Default: the root of the account.</summary>
    public string? User { get; init; }

    /// <summary>An access key instead of a user.</summary>
    public string? Key { get; init; }

    /// <summary>The session token, if <see cref="Key"/> is a temporary key.</summary>
    public string? SessionToken { get; init; }

    /// <summary>True to check an anonymous request.</summary>
    public bool Anonymous { get; init; }

    /// <summary>Such as s3:GetObject.</summary>
    public string Action { get; set; } = "";

    /// <summary>Such as arn:aws:s3:::BUCKET/KEY.</summary>
    public string Resource { get; set; } = "";

    /// <summary>Condition keys of the request.</summary>
    public IReadOnlyDictionary<string, string> Keys { get; set; } = new Dictionary<string, string>();
}

/// <summary>The decision and its reason.</summary>
/// <param name="Allowed">True if the request would be allowed.</param>
/// <param name="Reason">The statement that decided, or the permission that is missing.</param>
/// <param name="Statements">Every statement that was evaluated, with its result.</param>
public sealed record AccessAnswer(bool Allowed, string Reason, IReadOnlyList<string> Statements)
{
    /// <summary>Condition keys that never have a value, and those that the request did not supply.</summary>
    public IReadOnlyList<string> Warnings { get; set; } = [];
}

/// <summary>The policy of a bucket: null to read it, empty to remove it.</summary>
public sealed record BucketPolicyChange(string Bucket = "", string? Policy = null)
{
    /// <summary>In a response: parts of the new policy that can never apply.</summary>
    public IReadOnlyList<string> Warnings { get; set; } = [];
}

/// <summary>Requests a page of the audit log, newest first.</summary>
/// <param name="Limit">The maximum number of entries, at most 1,000.</param>
/// <param name="Before">Only entries with a lower number; 0 for the newest.</param>
public sealed record AuditQuestion(int Limit = 100, ulong Before = 0);

/// <summary>One entry of the audit log.</summary>
public sealed record AuditEntry(
    DateTimeOffset Time, string Account, string Who, string From, string RequestId, string Action, string Target,
    ulong Number = 0);

/// <summary>A page of the audit log.</summary>
/// <param name="Entries">Newest first.</param>
/// <param name="Next">The <see cref="AuditQuestion.Before"/> of the next page; null after the last one.</param>
public sealed record AuditAnswer(IReadOnlyList<AuditEntry> Entries, ulong? Next = null);

/// <summary>The JSON form of these, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(IdentityCall))]
[JsonSerializable(typeof(IdentityAnswer))]
[JsonSerializable(typeof(AccessQuestion))]
[JsonSerializable(typeof(AccessAnswer))]
[JsonSerializable(typeof(BucketPolicyChange))]
[JsonSerializable(typeof(AuditQuestion))]
[JsonSerializable(typeof(AuditAnswer))]
[JsonSerializable(typeof(ImportRequest))]
[JsonSerializable(typeof(ImportedItem))]
[JsonSerializable(typeof(ImportAnswer))]
public sealed partial class IdentityAdminJson : JsonSerializerContext;
