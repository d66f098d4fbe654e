namespace Predastore.Actors.Objects;

/// <summary>
/// How long a read waits for a shard before it asks for parity as well: the p95 of recent shard reads, within
/// [<see cref="Min"/>, <see cref="Max"/>]. Slow disks do not count, because the delay is there to get around them.
/// Thread-safe; the estimate is a hint.
/// </summary>
internal sealed class HedgeDelay(TimeProvider? time = null)
{
    /// <summary>Least delay: below it, parity would be read for noise.</summary>
    public static readonly TimeSpan Min = TimeSpan.FromMilliseconds(20);

    /// <summary>Greatest delay: a reader never waits longer for the slowest node.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromMilliseconds(500);

    /// <summary>Clock of shard reads.</summary>
    public TimeProvider Time { get; } = time ?? TimeProvider.System;

    private const int Samples = 256;
    private const int RecountEvery = 32;

    // Fewer reads do not tell a slow disk from bad luck.
    private const int ReadsToJudge = 4;

    private readonly Lock _lock = new();
    private readonly (uint StorageId, long Ticks)[] _reads = new (uint, long)[Samples];
    private long _count;
    private long _p95 = Min.Ticks;

    /// <summary>The delay now.</summary>
    public TimeSpan Current => TimeSpan.FromTicks(Math.Clamp(Interlocked.Read(ref _p95), Min.Ticks, Max.Ticks));

    /// <summary>Takes the duration of one shard read.</summary>
    public void Observe(uint storageId, TimeSpan took)
    {
        lock (_lock)
        {
            _reads[_count++ % Samples] = (storageId, took.Ticks);
            if (_count % RecountEvery == 0)
                Interlocked.Exchange(ref _p95, Recount(_reads[..(int)Math.Min(_count, Samples)]));
        }
    }

    // A disk is slow if most of its reads are late by the measure of the faster half of the disks.
    private static long Recount((uint StorageId, long Ticks)[] reads)
    {
        long all = P95(reads.Select(read => read.Ticks));
        if (all <= Min.Ticks)
            return all;
        long[][] disks = [.. reads.GroupBy(read => read.StorageId, read => read.Ticks).Select(disk => disk.Order().ToArray()).OrderBy(Median)];
        long late = Math.Max(Min.Ticks, P95(disks.Take((disks.Length + 1) / 2).SelectMany(disk => disk)));
        return P95(disks.Where(disk => disk.Length < ReadsToJudge || Median(disk) <= late).SelectMany(disk => disk));
    }

    private static long Median(long[] sorted) => sorted[(sorted.Length - 1) / 2];

    private static long P95(IEnumerable<long> ticks)
    {
        long[] sorted = [.. ticks];
        Array.Sort(sorted);
        return sorted[sorted.Length * 95 / 100];
    }
}
