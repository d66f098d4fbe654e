using System.Globalization;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// How many buckets, users and open uploads a client may create. Invariant: a limit refuses only what would add to the count.
/// So a store that has more keeps working. What may bring the only copy of something sets <see cref="Command.Unlimited"/>.
/// </summary>
internal static class StoreLimits
{
    public const int BucketsMax = 100_000, UsersMax = 1_000_000, OpenUploadsOfBucketMax = 1_000_000;

    public static ulong CountUsers(MetadataReader rows)
        => (ulong)rows.Walk(KeySchema.Identity(IdentityType.IdentityUser, "")).LongCount();

    /// <summary>Null if one more bucket fits.</summary>
    public static CommandResult? AdmitBucket(ApplyContext context) => Refusal(
        context, (long)context.Rows.Counters().Buckets + 1, BucketsMax, "A store", "buckets. Delete one first.");

    /// <summary>Null if the users that a change adds fit.</summary>
    public static CommandResult? AdmitUsers(ApplyContext context, int added) => added <= 0 ? null : Refusal(
        context, (long)context.Rows.Counters().Users + added, UsersMax, "A store", "users. Remove some first.");

    /// <summary>Null if one more open upload fits.</summary>
    public static CommandResult? AdmitUpload(ApplyContext context, BucketRow bucket) => Refusal(
        context, context.Rows.BucketUsage(bucket.Id).Used.Uploads + 1, OpenUploadsOfBucketMax, "A bucket",
        "open multipart uploads. Complete or abort some first.");

    private static CommandResult? Refusal(ApplyContext context, long count, int max, string holder, string what)
        => count <= max || context.Command.Unlimited || !context.HasFeature(Feature.StoreLimits) ? null : CommandResults.Refuse(
            ResultCode.ResultQuotaExceeded, string.Create(CultureInfo.InvariantCulture, $"{holder} has at most {max:N0} {what}"));
}
