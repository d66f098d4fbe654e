using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Gives the background work of a node its share of the cluster's disks: rows at once, and bytes of each disk. Both grow with the
/// number of disks, and shrink while clients wait. The work then also rests after every row, because it shares the cores with them.
/// Rows with the fewest spare shards go first. Thread-safe.
/// </summary>
/// <param name="settings">The budgets of one disk.</param>
/// <param name="busy">True while clients wait.</param>
/// <param name="time">Clock of the rates.</param>
internal sealed class MaintenancePace(MaintenanceSettings settings, Func<bool> busy, TimeProvider time)
{
    // Each row holds up to half a megabyte of each shard.
    private const int RowsMax = 64;

    // Disks stand idle at times unless several rows wait for each. Clients then wait longer too, so only a large loss is worth that.
    private const int LostDisksPerRow = 4;
    private const int RowsOfLossMax = 3;

    // Rows meet on a disk by chance, and each would wait for the slowest of its disks.
    private const double DiskBurstSeconds = 2;
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ActiveFor = TimeSpan.FromSeconds(5);

    // A row that takes longer has waited for disks and not used a core. The rates of bytes slow those down.
    private static readonly TimeSpan RestMax = TimeSpan.FromMilliseconds(40);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<TaskCompletionSource, (int Spare, long Number)> _waiting = new();
    private readonly ConcurrentDictionary<uint, TokenBucket> _disks = [];
    private readonly TokenBucket _bytes = new(time);
    private long _used = time.GetTimestamp();
    private long _number;
    private int _places;
    private int _rows;

    /// <summary>Says how many disks and nodes share the work.</summary>
    public Func<ClusterView?> Cluster { get; init; } = static () => null;

    /// <summary>The disks that are given up, and whose shards are not yet rebuilt.</summary>
    public int LostDisks { get; set; }

    /// <summary>True while clients wait.</summary>
    public bool IsBusy => busy();

    /// <summary>The rate in force for this node, in bytes a second; 0 is no bound.</summary>
    public long BytesPerSecond => (long)(BytesOfDisk * DisksPerNode);

    /// <summary>Rows being worked on.</summary>
    public int Rows => Volatile.Read(ref _rows);

    /// <summary>True while rows are worked on, and for a moment after the last use.</summary>
    public bool IsActive => Rows > 0 || time.GetElapsedTime(Interlocked.Read(ref _used)) < ActiveFor;

    private long BytesOfDisk => busy() ? settings.BytesPerSecondBusy : settings.BytesPerSecondIdle;

    private double DisksPerNode => Cluster() is { } cluster ? (double)cluster.Ring.Members.Count / cluster.StorageNodes : 1;

    // So many nodes share the budget of a disk. In a large cluster each node uses other disks most, so an even share is too small.
    private double NodesOnDisk => Cluster() is { } cluster
        ? Math.Clamp((double)KeySchema.Partitions * cluster.Geometry.K / cluster.Ring.Members.Count, 1, cluster.StorageNodes)
        : 1;

    /// <summary>Says that work without rows goes on, so that this node keeps asking the others whether their clients wait.</summary>
    public void Touch() => Interlocked.Exchange(ref _used, time.GetTimestamp());

    /// <summary>Waits until some bytes may be read or written, on disks that the caller does not know.</summary>
    public Task TakeAsync(long bytes, CancellationToken cancel) => _bytes.TakeAsync(bytes, BytesPerSecond, cancel);

    /// <summary>Waits until some bytes may be read from, or written to, each of these disks.</summary>
    public Task TakeAsync(IEnumerable<(uint StorageId, long Bytes)> disks, CancellationToken cancel)
    {
        double rate = BytesOfDisk / NodesOnDisk;
        (TimeSpan wait, long all) = (TimeSpan.Zero, 0);
        foreach ((uint storageId, long bytes) in disks)
        {
            all += bytes;
            if (!IsFilled(storageId))
                wait = Longer(wait, _disks.GetOrAdd(storageId, _ => new TokenBucket(time)).Take(bytes, rate, DiskBurstSeconds));
        }

        wait = Longer(wait, _bytes.Take(all, BytesPerSecond));
        return wait > TimeSpan.Zero ? Task.Delay(wait, time, cancel) : Task.CompletedTask;

        static TimeSpan Longer(TimeSpan a, TimeSpan b) => a > b ? a : b;
    }

    /// <summary>Waits until a row may be worked on; dispose the result when it is done.</summary>
    /// <param name="spare">How many more shards the row can lose. Lower numbers go first.</param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task<IDisposable> EnterAsync(int spare, CancellationToken cancel)
    {
        Touch();
        var turn = new TaskCompletionSource(AnswerOptions.Current);
        lock (_lock)
            _waiting.Enqueue(turn, (spare, _number++));
        Admit();
        if (!turn.Task.IsCompleted)
        {
            // More rows may begin once clients have stopped waiting, also if no row ends.
            using ITimer look = time.CreateTimer(_ => Admit(), null, LookInterval, LookInterval);
            using CancellationTokenRegistration end = cancel.Register(() => turn.TrySetCanceled(cancel));
            await turn.Task.ConfigureAwait(false);
        }

        Interlocked.Increment(ref _rows);
        return new Row(this, time.GetTimestamp());
    }

    // A new disk has few shards that clients could want, and the budgets of its sources bound the work.
    private bool IsFilled(uint storageId) => Cluster()?.Storages.GetValueOrDefault(storageId)?.State == Metadata.StorageState.StorageHealing;

    private void Admit()
    {
        int ofLoss = Math.Min(settings.RowsAtOnceIdle, Math.Min(RowsOfLossMax, LostDisks / LostDisksPerRow));
        int most = Math.Max(1, busy() ? Math.Max(settings.RowsAtOnceBusy, ofLoss) : settings.RowsAtOnceIdle);
        most = Math.Max(most, Math.Min(RowsMax, (int)(most * DisksPerNode)));
        while (true)
        {
            TaskCompletionSource? next;
            lock (_lock)
            {
                if (_places >= most || !_waiting.TryDequeue(out next, out _))
                    return;
                _places++;
            }

            if (!next.TrySetResult())
                GiveBack();
        }
    }

    private void GiveBack()
    {
        lock (_lock)
            _places--;
    }

    private async Task LeaveAsync(long entered)
    {
        Interlocked.Decrement(ref _rows);
        if (busy() && time.GetElapsedTime(entered) * settings.RestBusy is { Ticks: > 0 } rest)
            await Task.Delay(rest < RestMax ? rest : RestMax, time).ConfigureAwait(false);
        GiveBack();
        Admit();
    }

    private sealed class Row(MaintenancePace pace, long entered) : IDisposable
    {
        private int _left;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _left, 1) == 0)
                _ = pace.LeaveAsync(entered);
        }
    }
}
