using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Quotas;

/// <summary>What buckets and accounts hold, and what they may hold.</summary>
public static class QuotaActions
{
    public static readonly AdminContract<UsageRequest, UsageList> Usage = new(
        "usage/list", AdminEffect.Reads, UsageJson.Default.UsageRequest, UsageJson.Default.UsageList,
        "Show the objects, bytes and quotas of buckets and accounts.")
    {
        Needs = ["admin:DataUsageInfo"],
        PagedList = "buckets",
        Flags = [Bucket, Account, new("--after BUCKET", "Start the list after this bucket.")],
        Examples = ["usage --bucket photos"],
    };

    public static readonly AdminContract<QuotaChange, UsageList> Set = new(
        "quota/set", AdminEffect.Changes, UsageJson.Default.QuotaChange, UsageJson.Default.UsageList,
        "Set the quota of a bucket or of an account. It replaces the previous quota.")
    {
        Needs = ["admin:SetBucketQuota"],
        UnderLock = LockRule.Allowed,
        AuditName = "SetQuota",
        Flags =
        [
            Bucket,
            Account,
            new("--bytes SIZE", "The maximum size of all versions and open multipart uploads, such as 500GB or 1.5TiB."),
            new("--objects N", "The maximum number of objects. Each version counts as one."),
        ],
        Examples =
        [
            "quota set --bucket photos --bytes 500GiB",
            "quota set --account 123456789012 --bytes 2TB --objects 1000000",
            "quota remove --bucket photos",
        ],
    };

    internal static AdminContract[] All => [Usage, Set];

    private static AdminFlag Bucket => new("--bucket BUCKET", "The bucket.");

    private static AdminFlag Account => new("--account ID", "The account, with all buckets that it owns.");
}

/// <summary>Requests the usage of one bucket, of the buckets of one account, or of all buckets.</summary>
/// <param name="After"><see cref="UsageList.Next"/> of the previous page.</param>
public sealed record UsageRequest(string? Bucket = null, string? Account = null, string? After = null);

/// <summary>The new quota of a bucket or account. 0 means no limit.</summary>
public sealed record QuotaChange(string? Bucket = null, string? Account = null, long Bytes = 0, long Objects = 0);

/// <summary>A page of buckets, sorted by name.</summary>
/// <param name="Accounts">On the first page only.</param>
/// <param name="Next">Null on the last page.</param>
/// <param name="Store">Only on the first page of all buckets, and only if the store has data.</param>
public sealed record UsageList(
    IReadOnlyList<BucketUsage> Buckets, IReadOnlyList<AccountUsage> Accounts, string? Next, StoreUsage? Store = null);

/// <summary>All versions, uploads and rewind history, without parity. Data that copies share counts once.</summary>
/// <param name="LogicalBytes">Before compression.</param>
/// <param name="StoredBytes">After compression.</param>
/// <param name="SavedBytes">The difference.</param>
public sealed record StoreUsage(long LogicalBytes, long StoredBytes, long SavedBytes);

/// <summary>One bucket.</summary>
/// <param name="Counting">True while data of an older version is being counted. The figures are too low until then.</param>
/// <param name="RewindBytes">The size of the rewind history, which does not count towards quotas.</param>
public sealed record BucketUsage(
    string Name, string Account, UsedAmount Used, QuotaLimits? Quota, bool Counting, long RewindBytes = 0);

/// <summary>The total of all buckets of an account.</summary>
/// <param name="RewindBytes">The size of the rewind history, including that of deleted buckets.</param>
public sealed record AccountUsage(string Id, UsedAmount Used, QuotaLimits? Quota, long RewindBytes = 0);

/// <summary>The usage of all versions, and of incomplete multipart uploads with their parts.</summary>
public sealed record UsedAmount(long Bytes, long Objects, long DeleteMarkers, long Uploads, long UploadBytes);

/// <summary>A quota. 0 means no limit.</summary>
public sealed record QuotaLimits(long Bytes, long Objects);

/// <summary>The JSON form of what the actions for usage and quotas take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(UsageRequest))]
[JsonSerializable(typeof(QuotaChange))]
[JsonSerializable(typeof(UsageList))]
public sealed partial class UsageJson : JsonSerializerContext;
