using System.Buffers.Binary;
using System.Globalization;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// How many buckets, users, open uploads and versions a client may create. Invariant: a limit refuses only what would add to the
/// count. So a store that has more keeps working. What may bring the only copy of something sets <see cref="Command.Unlimited"/>.
/// </summary>
internal static class StoreLimits
{
    public const int BucketsMax = 100_000, UsersMax = 1_000_000, OpenUploadsOfBucketMax = 1_000_000;

    public const int VersionsOfKeyMax = 10_000_000;

    /// <summary>
    /// Counting the versions of each key would cost every upload a row. So one in 1,024 is counted, which is right to about one
    /// percent at the limit. This count lies five percent above it.
    /// </summary>
    internal const long SampledVersionsMax = VersionsOfKeyMax * 105L / 100 >> SampleBits;

    private const int SampleBits = 10;

    /// <summary>Null if one more bucket fits.</summary>
    public static CommandResult? AdmitBucket(ApplyContext context) => Refusal(
        context, (long)context.Rows.Counters().Buckets + 1, BucketsMax, "A store", "buckets. Delete one first.");

    /// <summary>Null if the users that a change adds fit.</summary>
    public static CommandResult? AdmitUsers(ApplyContext context, int added) => added <= 0 ? null : Refusal(
        context, context.Rows.Index.Users + added, UsersMax, "A store", "users. Remove some first.");

    /// <summary>Null if one more open upload fits.</summary>
    public static CommandResult? AdmitUpload(ApplyContext context, BucketRow bucket) => Refusal(
        context, context.Rows.BucketUsage(bucket.Id).Used.Uploads + 1, OpenUploadsOfBucketMax, "A bucket",
        "open multipart uploads. Complete or abort some first.");

    /// <summary>Null if a client may upload one more version of a key.</summary>
    public static CommandResult? AdmitVersion(ApplyContext context, BucketRow bucket, string key)
        => bucket.Versioning != Versioning.Enabled || context.Rows.Counters().Versions < VersionsOfKeyMax
            || Sampled(context.Rows, KeySchema.VersionSample(bucket.Id, key)) < SampledVersionsMax ? null : Refusal(
                context, long.MaxValue, VersionsOfKeyMax, "A key",
                "versions. Delete old ones, or expire them with a lifecycle rule.");

    /// <summary>Call it for each version that is stored, and with a sign of -1 for each that is erased.</summary>
    public static void CountVersion(ApplyContext context, VersionRow row, int sign)
    {
        if (row.IsNull || !IsSampled(row.Position) || !context.HasFeature(Feature.StoreLimits))
            return;

        // The versions from before the upgrade were never counted.
        byte[] key = KeySchema.VersionSample(row.BucketId, row.Key);
        if (Sampled(context.Rows, key) + sign is > 0 and long count)
            context.Rows.PutRaw(key, KeySchema.BytesOf((ulong)count));
        else
            context.Rows.Delete(key);
    }

    // The upper bits of a multiplicative hash depend on all bits of the timestamp.
    private static bool IsSampled(Position position)
        => unchecked((position.Index + position.Place) * 0x9E3779B97F4A7C15) >> (64 - SampleBits) == 0;

    private static long Sampled(MetadataReader rows, byte[] key)
        => rows.View.Get(key) is { } count ? BinaryPrimitives.ReadInt64BigEndian(count) : 0;

    private static CommandResult? Refusal(ApplyContext context, long count, int max, string holder, string what)
        => count <= max || context.Command.Unlimited || !context.HasFeature(Feature.StoreLimits) ? null : CommandResults.Refuse(
            ResultCode.ResultQuotaExceeded, string.Create(CultureInfo.InvariantCulture, $"{holder} has at most {max:N0} {what}"));
}
