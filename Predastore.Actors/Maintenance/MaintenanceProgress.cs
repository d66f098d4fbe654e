using System.Collections.Concurrent;

namespace Predastore.Actors.Maintenance;

/// <summary>What the background work of this process has done since it started, for status and metrics. Thread-safe.</summary>
internal sealed class MaintenanceProgress(TimeProvider time)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LongWindow = TimeSpan.FromMinutes(1);

    private readonly RecentRate _written = new(Window, Window, time);
    private long _healedShards, _healedBytes, _movedShards, _movedBytes, _rewritten, _orphans, _collected;
    private long _scrubbedBytes, _scrubFaults, _failures;

    /// <summary>Shards rebuilt.</summary>
    public long HealedShards => Volatile.Read(ref _healedShards);

    /// <summary>Sealed bytes of the shards rebuilt.</summary>
    public long HealedBytes => Volatile.Read(ref _healedBytes);

    /// <summary>Shards copied to another storage id.</summary>
    public long MovedShards => Volatile.Read(ref _movedShards);

    /// <summary>Sealed bytes of the shards copied.</summary>
    public long MovedBytes => Volatile.Read(ref _movedBytes);

    /// <summary>Objects written anew at full width.</summary>
    public long Rewritten => Volatile.Read(ref _rewritten);

    /// <summary>Orphaned extents deleted.</summary>
    public long Orphans => Volatile.Read(ref _orphans);

    /// <summary>Garbage rows collected.</summary>
    public long Collected => Volatile.Read(ref _collected);

    /// <summary>Sealed bytes opened by scrub.</summary>
    public long ScrubbedBytes => Volatile.Read(ref _scrubbedBytes);

    /// <summary>Bad or missing shards that scrub found.</summary>
    public long ScrubFaults => Volatile.Read(ref _scrubFaults);

    /// <summary>Heals and moves that did not succeed and are tried again.</summary>
    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Bytes a second written by heal and moves, over the last ten seconds.</summary>
    public long BytesPerSecond => (long)_written.PerSecond;

    /// <summary>Shards rebuilt in a second.</summary>
    public RecentRate HealedRate { get; } = new(LongWindow, Window, time);

    /// <summary>Shards copied in a second.</summary>
    public RecentRate MovedRate { get; } = new(LongWindow, Window, time);

    /// <summary>Objects written anew in a second.</summary>
    public RecentRate RewrittenRate { get; } = new(LongWindow, Window, time);

    /// <summary>For each partition of this node, about how many rows still have shards to move after a change of the ring.</summary>
    public ConcurrentDictionary<uint, long> MovesLeft { get; } = [];

    /// <summary>For each partition of this node, the shards of each disk that the last pass left in the heal queue.</summary>
    public ConcurrentDictionary<uint, IReadOnlyDictionary<uint, long>> Unhealed { get; } = [];

    /// <summary>The sum of <see cref="Unhealed"/> for each disk.</summary>
    public Dictionary<uint, long> UnhealedByDisk() => Unhealed.Values.SelectMany(disks => disks)
        .AggregateBy(disk => disk.Key, 0L, (sum, disk) => sum + disk.Value).ToDictionary();

    public void Healed(long bytes)
    {
        Interlocked.Increment(ref _healedShards);
        Interlocked.Add(ref _healedBytes, bytes);
        _written.Add(bytes);
        HealedRate.Add(1);
    }

    public void Moved(long bytes)
    {
        Interlocked.Increment(ref _movedShards);
        Interlocked.Add(ref _movedBytes, bytes);
        _written.Add(bytes);
        MovedRate.Add(1);
    }

    public void Rewrote()
    {
        Interlocked.Increment(ref _rewritten);
        RewrittenRate.Add(1);
    }

    public void DeletedOrphans(int count) => Interlocked.Add(ref _orphans, count);

    public void CollectedGarbage(int count) => Interlocked.Add(ref _collected, count);

    public void Scrubbed(long bytes) => Interlocked.Add(ref _scrubbedBytes, bytes);

    public void FoundFault() => Interlocked.Increment(ref _scrubFaults);

    public void Failed() => Interlocked.Increment(ref _failures);
}
