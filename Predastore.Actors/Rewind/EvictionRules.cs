using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Decides how much unlocked history is freed before its time. Space that is about to be reclaimed counts as free: otherwise
/// every round until then would evict the same amount again. Pure.
/// </summary>
internal static class EvictionRules
{
    private const long CapBytesMin = 1L << 30;

    // A share of a file system.
    private const double Negligible = 0.001;

    // A history is small if uploads have this many times its size left.
    private const double SmallRatio = 4;

    public static bool IsEvictable(RewindRow row) => row is { Rows: > 0, Setting: not { Locked: true } };

    /// <summary>The weight by which a history exceeds both 1 GiB and twice the peak size of its bucket.</summary>
    public static long AboveCap(RewindRow row)
        => Math.Max(0, row.Weight - Math.Max(CapBytesMin, 2 * Math.Max(row.PeakBytes, row.PreviousPeakBytes)));

    /// <summary>
    /// True while a history reaches back to a restore. A restore and its undo count shared data again, so the cap would evict
    /// the good versions just while an administrator is searching for them.
    /// </summary>
    public static bool IsExemptFromCap(RewindBucket bucket, IEnumerable<RestoreRow> restores)
        => restores.Any(restore => restore.TargetId == bucket.Row.BucketId
            && (bucket.OldestUntil <= restore.Id || bucket.Oldest?.WallMs <= restore.EndedMs));

    /// <summary>What can be written to a file system before it is short of space; negative if it is already.</summary>
    public static double Slack(Volume volume) => volume.FreeBytes - volume.Budget.Floor(SpaceUse.Rewind);

    /// <summary>The bytes to free on a file system.</summary>
    /// <param name="volume">The file system.</param>
    /// <param name="historyBytes">The evictable history on it.</param>
    /// <param name="expected">What clients will overwrite before an eviction frees any space.</param>
    public static double Shortfall(Volume volume, double historyBytes, Footprint expected)
    {
        double reserved = volume.Budget.Floor(SpaceUse.Shards);
        double room = volume.FreeBytes + volume.PendingBytes - reserved - volume.BytesOf(expected);
        double missing = Math.Max(-Slack(volume) - volume.PendingBytes, -room);
        bool staysFull = volume.FreeBytes + volume.PendingBytes + historyBytes < reserved;
        if (volume.FreeBytes >= reserved)
            missing = Math.Min(missing, ((SmallRatio * historyBytes) - room) / (SmallRatio + 1));
        else if (staysFull && historyBytes <= Negligible * volume.TotalBytes)
            return 0;
        return Math.Clamp(missing, 0, historyBytes);
    }

    /// <summary>The evictions, largest first.</summary>
    /// <param name="buckets">All buckets.</param>
    /// <param name="restores">The running and recent restores.</param>
    /// <param name="volumes">All file systems.</param>
    /// <param name="stored">The result of <see cref="Footprint.Stored"/>.</param>
    /// <param name="expected">As for <see cref="Shortfall"/>.</param>
    public static Eviction[] Plan(
        IEnumerable<RewindBucket> buckets, IList<RestoreRow> restores, Volume[] volumes, Footprint stored, Footprint expected)
    {
        RewindBucket[] evictable = [.. buckets.Where(bucket => IsEvictable(bucket.Row))];
        RewindRow[] rows = [.. evictable.Select(bucket => bucket.Row)];
        long[] weights = [.. evictable.Select(bucket => IsExemptFromCap(bucket, restores) ? 0 : AboveCap(bucket.Row))];
        foreach (Volume volume in volumes)
        {
            double[] sizes = [.. rows.Select(row => volume.BytesOf(Footprint.Of(row, stored)))];
            if (Shortfall(volume, sizes.Sum(), expected) is not (> 0 and var shortfall))
                continue;
            double level = LevelThatFrees(sizes, shortfall);
            for (int i = 0; i < rows.Length; i++)
            {
                if (sizes[i] > level)
                    weights[i] = Math.Max(weights[i], (long)Math.Round(rows[i].Weight * (1 - (level / sizes[i]))));
            }
        }

        return [.. rows.Select((row, i) => new Eviction(row, weights[i])).Where(eviction => eviction.Weight > 0)
            .OrderByDescending(eviction => eviction.Weight)];
    }

    // The largest histories are cut down to one common size, so a scratch bucket cannot flush the history of the others.
    private static double LevelThatFrees(double[] sizes, double bytes)
    {
        (double sum, double level, int count) = (0, 0, 0);
        foreach (double size in sizes.OrderDescending())
        {
            if (size <= level)
                break;
            sum += size;
            level = (sum - bytes) / ++count;
        }

        return Math.Max(0, level);
    }
}

/// <summary>Frees the oldest history of a bucket, up to this <see cref="RewindRow.Weight"/>.</summary>
internal sealed record Eviction(RewindRow Bucket, long Weight);
