using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Users;

/// <summary>Identities and rights, in any account.</summary>
public static class IdentityActions
{
    public static readonly AdminContract<IdentityCall, IdentityAnswer> Read = new(
        "identity/read", AdminEffect.Reads, IdentityAdminJson.Default.IdentityCall, IdentityAdminJson.Default.IdentityAnswer,
        "Call a read-only IAM action or admin-only identity action: one whose name begins with Get, List or Find.");

    public static readonly AdminContract<IdentityCall, IdentityAnswer> Change = new(
        "identity/change", AdminEffect.Changes, IdentityAdminJson.Default.IdentityCall, IdentityAdminJson.Default.IdentityAnswer,
        "Call any IAM action or admin-only identity action as the root of an account.");

    public static readonly AdminContract<ImportRequest, ImportAnswer> Import = new(
        "identity/import", AdminEffect.Converges, IdentityAdminJson.Default.ImportRequest, IdentityAdminJson.Default.ImportAnswer,
        "Import policies, groups, users, keys and buckets, and report the outcome for each.");

    public static readonly AdminContract<AuditQuestion, AuditAnswer> Audit = new(
        "identity/audit", AdminEffect.Reads, IdentityAdminJson.Default.AuditQuestion, IdentityAdminJson.Default.AuditAnswer,
        "Show the audit log: who changed permissions and settings, newest first.");

    public static readonly AdminContract<AccessQuestion, AccessAnswer> Explain = new(
        "access/explain", AdminEffect.Reads, IdentityAdminJson.Default.AccessQuestion, IdentityAdminJson.Default.AccessAnswer,
        "Check whether a caller may perform an action, and show which statement decided.");

    public static readonly AdminContract<BucketPolicyChange, BucketPolicyChange> BucketPolicy = new(
        "bucket/policy", AdminEffect.Changes,
        IdentityAdminJson.Default.BucketPolicyChange, IdentityAdminJson.Default.BucketPolicyChange,
        "Show, set or remove the policy of any bucket, even one that locks out its owner.");

    /// <summary>True if <see cref="Read"/> takes this action of the IAM API.</summary>
    public static bool IsReading(string action)
        => action.StartsWith("Get", StringComparison.Ordinal) || action.StartsWith("List", StringComparison.Ordinal)
            || action.StartsWith("Find", StringComparison.Ordinal);
}

/// <summary>A call of the IAM API for any account.</summary>
public sealed record IdentityCall
{
    /// <summary>The account; without it the first one of the cluster file.</summary>
    public string? Account { get; init; }

    /// <summary>Action of the IAM API, such as CreateUser.</summary>
    public string Action { get; set; } = "";

    /// <summary>Its parameters, named as in the IAM API.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; set; } = new Dictionary<string, string>();
}

/// <summary>What the IAM API answered.</summary>
/// <param name="Result">Elements of the result by name; lists are arrays.</param>
public sealed record IdentityAnswer(JsonObject Result);

/// <summary>Asks whether somebody may do something, and why.</summary>
public sealed record AccessQuestion
{
    /// <summary>Account of the user; without it the first one of the cluster file.</summary>
    public string? Account { get; init; }

    /// <summary>Name of a user; without it the root of the account is meant.</summary>
    public string? User { get; init; }

    /// <summary>An access key instead of a user.</summary>
    public string? Key { get; init; }

    /// <summary>The token of the session, if <see cref="Key"/> is that of one.</summary>
    public string? SessionToken { get; init; }

    /// <summary>True to ask about requests without a signature.</summary>
    public bool Anonymous { get; init; }

    /// <summary>Such as s3:GetObject.</summary>
    public string Action { get; set; } = "";

    /// <summary>Such as arn:aws:s3:::BUCKET/KEY.</summary>
    public string Resource { get; set; } = "";

    /// <summary>Condition keys of the request.</summary>
    public IReadOnlyDictionary<string, string> Keys { get; set; } = new Dictionary<string, string>();
}

/// <summary>Whether, and why.</summary>
/// <param name="Allowed">True if he may.</param>
/// <param name="Reason">The statement that decided, or the permission that is missing.</param>
/// <param name="Statements">Every statement that was looked at, and what became of it.</param>
public sealed record AccessAnswer(bool Allowed, string Reason, IReadOnlyList<string> Statements)
{
    /// <summary>Condition keys that never have a value, and those that the question did not give.</summary>
    public IReadOnlyList<string> Warnings { get; set; } = [];
}

/// <summary>The policy of a bucket: null to read it, empty to remove it.</summary>
public sealed record BucketPolicyChange(string Bucket = "", string? Policy = null)
{
    /// <summary>In an answer: what can never apply in the policy that was set.</summary>
    public IReadOnlyList<string> Warnings { get; set; } = [];
}

/// <summary>Changes that were made, newest first.</summary>
/// <param name="Limit">How many; one answer has 1,000 at most.</param>
/// <param name="Before">Only entries with a lower number; 0 for the newest.</param>
public sealed record AuditQuestion(int Limit = 100, ulong Before = 0);

/// <summary>One change.</summary>
public sealed record AuditEntry(
    DateTimeOffset Time, string Account, string Who, string From, string RequestId, string Action, string Target,
    ulong Number = 0);

/// <summary>Some changes.</summary>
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
