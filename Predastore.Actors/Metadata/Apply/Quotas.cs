using System.Globalization;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Decides whether a write fits the quotas of its bucket and of the bucket's owner. A write that adds nothing always fits.</summary>
internal static class Quotas
{
    /// <summary>The quota as rows store it: null if it limits nothing.</summary>
    public static Quota? OrNone(Quota? quota) => quota is { Bytes: > 0 } or { Objects: > 0 } ? quota : null;

    /// <summary>True if the bucket or its owner has a quota.</summary>
    public static bool Bind(MetadataReader rows, BucketRow bucket) => bucket.Quota is not null || rows.AccountUsage(bucket.Owner).Quota is not null;

    /// <summary>Why a new version does not fit; null if it does. The version that it replaces makes room for it.</summary>
    public static string? Refusal(MetadataReader rows, BucketRow bucket, string key, ulong size)
    {
        if (!Bind(rows, bucket)) return null;
        VersionRow? replaced = bucket.Versioning == Versioning.Enabled ? null : rows.NullVersion(bucket.Id, key);
        return Refusal(rows, bucket, (long)size - (long)(replaced?.Size ?? 0), addsObject: replaced is not { DeleteMarker: false });
    }

    /// <summary>Why more bytes or one more object do not fit beside what a dry run has planned; null if they do.</summary>
    public static string? Refusal(MetadataReader rows, BucketRow bucket, long bytes, bool addsObject, Usage? planned = null)
    {
        UsageRow account = rows.AccountUsage(bucket.Owner);
        return Refusal("The bucket", bucket.Quota, With(rows.BucketUsage(bucket.Id).Used), bytes, addsObject)
            ?? Refusal("The account that owns the bucket", account.Quota, With(account.Used), bytes, addsObject);

        Usage With(Usage used)
            => planned is null ? used : new(used) { Bytes = used.Bytes + planned.Bytes, Objects = used.Objects + planned.Objects };
    }

    // The text does not say what is used, because who may write need not be allowed to list.
    private static string? Refusal(string who, Quota? quota, Usage used, long bytes, bool addsObject)
    {
        const string Advice = "Delete objects, old versions or open uploads, or ask an administrator for a higher quota.";
        if (quota is { Bytes: > 0 } && bytes > 0 && used.Bytes + used.UploadBytes + bytes > quota.Bytes)
            return string.Create(CultureInfo.InvariantCulture, $"{who} has a quota of {quota.Bytes} bytes, and this write does not fit. {Advice}");
        return quota is { Objects: > 0 } && addsObject && used.Objects >= quota.Objects
            ? string.Create(CultureInfo.InvariantCulture, $"{who} has reached its quota of {quota.Objects} objects. {Advice}")
            : null;
    }
}
