using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Chooses among the buckets that had one name. Applications often recreate a deleted bucket at once.</summary>
internal static class BucketChoice
{
    private const int ListedMax = 5;

    public static RewindBucket Only(IReadOnlyList<RewindBucket> buckets)
        => buckets is [var only] ? only : throw RewindInput.Invalid(Ambiguity(buckets));

    /// <summary>If no bucket existed at that time, the result is the one that the error should be about.</summary>
    public static RewindBucket ForRestore(IReadOnlyList<RewindBucket> buckets, StartRestore start)
    {
        RewindBucket[] candidates = [.. buckets.Where(bucket => !WasDeletedBefore(bucket, start.Point))];
        if (start.Mode != RestoreMode.Undelete)
        {
            // An undeleted bucket may have had another name at that time, or have been deleted.
            RewindBucket[] existing = [.. candidates.Where(bucket => WasCreatedBefore(bucket, start.Point))];
            if (existing.DistinctBy(bucket => bucket.CreatedMs).Count() > 1)
                throw RewindInput.Invalid(Ambiguity(existing));

            // A standby gets an undeleted bucket as a second one with the same creation time, and a shorter history.
            return existing.OrderBy(bucket => bucket.Row.Deleted is not null)
                .ThenByDescending(bucket => bucket.Row.DeletedIndex).LastOrDefault()
                ?? buckets.FirstOrDefault(bucket => bucket.Row.Rows > 0, buckets[0]);
        }

        RewindBucket[] withHistory = [.. candidates.Where(bucket => bucket.Row.Rows > 0)];
        return withHistory.Length == 0 ? buckets[0] : Only(withHistory);
    }

    public static bool WasCreatedBefore(RewindBucket bucket, RewindPoint point)
        => IsBefore(bucket.CreatedMs, bucket.Row.CreatedIndex, point);

    public static bool WasDeletedBefore(RewindBucket bucket, RewindPoint point)
        => bucket.Row.Deleted is { } deleted && IsBefore(deleted.WallMs, bucket.Row.DeletedIndex, point);

    public static string Ambiguity(IReadOnlyList<RewindBucket> buckets)
        => $"{buckets.Count} buckets have had the name {buckets[0].Row.Name}. Select one with --bucket-id: "
            + string.Join(", ", buckets.Take(ListedMax).Select(bucket => $"{RewindViews.Id(bucket.Row.BucketId)} "
                + (bucket.Row.Deleted is { } deleted ? $"(deleted at {TimeText.Format(deleted.WallMs)})" : "(exists)")))
            + (buckets.Count > ListedMax ? ", or another from 's3d admin rewind status'." : ".");

    private static bool IsBefore(long timeMs, ulong index, RewindPoint point)
        => point.HasSecond ? timeMs < point.Second * 1000 : index < point.BeforeChange;
}
