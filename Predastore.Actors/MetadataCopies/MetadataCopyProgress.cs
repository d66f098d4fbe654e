using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// A restore from a metadata copy looks for shards where that copy last saw them. So the old shards of moved or re-encoded
/// data must stay until the copies have the change. A copy that cannot advance is not waited for, because deleting those shards
/// may be what frees its disk. Thread-safe.
/// </summary>
internal sealed class MetadataCopyProgress(TimeProvider time)
{
    /// <summary>How long a copy on a working disk may stand still, for example while a snapshot replaces it.</summary>
    public static readonly TimeSpan StallMax = TimeSpan.FromMinutes(15);

    private readonly long _started = time.GetTimestamp();
    private readonly Dictionary<uint, (ulong End, long At)> _advanced = [];

    /// <summary>The log index that is durable in a copy on each working disk; null if no copy is worth waiting for.</summary>
    public ulong? Measure(IReadOnlyList<MetadataCopyDisk> disks)
    {
        // After a start, the copies have yet to be found.
        if (disks.Count == 0)
            return time.GetElapsedTime(_started) < DiskDeadlines.Hung ? 0 : null;
        lock (_advanced)
            return disks.Where(disk => disk.IsUsable).Min(EndOf);
    }

    private ulong? EndOf(MetadataCopyDisk disk)
    {
        if (disk is { IsReady: false, Fault: null, Copies: [] })
            return 0;
        MetadataCopyHandle[] copies = [.. disk.Copies.Where(copy => copy.IsHealthy)];
        if (copies.Length == 0)
            copies = [.. disk.Copies.Where(copy => copy.Stored is { IsUnfinished: false, Damage: null })];
        bool isCurrent = Array.Exists(copies, copy => copy.IsCurrent);
        if (copies.Length == 0 || (disk.Fault is not null && !Array.Exists(copies, copy => copy.IsHealthy)))
            return null;

        ulong end = copies.Max(copy => copy.Stored.End.Index);
        if (isCurrent || !_advanced.TryGetValue(disk.Disk.Id, out var last) || last.End != end)
            _advanced[disk.Disk.Id] = last = (end, time.GetTimestamp());
        return time.GetElapsedTime(last.At) < StallMax ? end : null;
    }
}
