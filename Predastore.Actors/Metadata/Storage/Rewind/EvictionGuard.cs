using Predastore.Actors.Metadata.Apply.Rewind;

namespace Predastore.Actors.Metadata.Storage.Rewind;

/// <summary>
/// Says what eviction must spare: locked history, what a running restore reads, and what the undo of a recent restore needs.
/// The state machine asks it again for each row that the leader has chosen. For one command or query.
/// </summary>
internal sealed class EvictionGuard(MetadataReader rows, long nowMs)
{
    private const long ProtectionMs = PastRow.RestoreProtectionSeconds * TimeSpan.MillisecondsPerSecond;

    private readonly RewindCounters _counters = rows.Counters().Rewind;
    private readonly List<RestoreRow> _restores = rows.Restores();
    private readonly Dictionary<(ulong, bool), ulong> _lastIndexes = [];

    /// <summary>The highest log index whose history rows a pass may take from a bucket.</summary>
    public ulong LastIndex(ulong bucketId, EvictionPass pass)
    {
        bool deletesRows = pass.DeletesRows();
        if (_lastIndexes.TryGetValue((bucketId, deletesRows), out ulong last))
            return last;
        last = rows.Rewind(bucketId) is { } state && !RewindSettings.IsLocked(state) ? ulong.MaxValue : 0;
        foreach (RestoreRow restore in _restores.Where(job => job.BucketId == bucketId || job.TargetId == bucketId))
        {
            // Without the later rows, the time before the restore could no longer be read.
            if (restore.State == RestoreState.Running)
                last = Math.Min(last, restore.Index);
            else if (deletesRows && restore.Counts is { Overwritten: > 0 } or { Deleted: > 0 }
                && Math.Abs(nowMs - restore.EndedMs) < ProtectionMs)
                last = Math.Min(last, restore.Id - 1);
        }

        return _lastIndexes[(bucketId, deletesRows)] = last;
    }

    public bool Allows(PastRow row, EvictionPass pass) => row.Until <= LastIndex(row.Version.BucketId, pass)
        && (!row.ByRestore || _counters.HasExpired(row.Time, PastRow.RestoreProtectionSeconds, nowMs));
}
