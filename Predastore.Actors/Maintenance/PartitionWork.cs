using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting.Partitions;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// One round over one of the 64 partitions: heal queue, new disks, moves, garbage, and now and then orphans. A round that runs twice
/// at once does no harm: everything it changes is decided by compare-and-set on generations or is a delete of what nobody names.
/// </summary>
internal sealed class PartitionWork : IPartitionWork
{
    private readonly MaintenanceParts _parts;
    private readonly HealWork _heal;
    private readonly DiskHealWork _disks;
    private readonly RebalanceWork _rebalance;
    private readonly GarbageWork _garbage;
    private readonly OrphanWork _orphans;
    private readonly HealNews _news;
    private readonly ILogger _log;
    private readonly Dictionary<int, long> _orphansSeen = [];
    private readonly Dictionary<int, long> _moved = [];
    private readonly ConcurrentDictionary<int, IReadOnlyList<uint>> _missed = [];

    public PartitionWork(MaintenanceParts parts, RewriteWork rewrite, ILogger log)
    {
        _parts = parts;
        _log = log;
        var keeper = new RowKeeper(parts, log);
        _heal = new HealWork(parts, keeper, rewrite);
        _disks = new DiskHealWork(parts, keeper, log);
        _rebalance = new RebalanceWork(parts, keeper);
        _garbage = new GarbageWork(parts, log);
        _orphans = new OrphanWork(parts, log);
        _news = new HealNews(parts.Progress, parts.Pace, log, parts.Time);
    }

    /// <inheritdoc/>
    public async Task RunAsync(int partition, CancellationToken cancellation)
    {
        if (_parts.Cluster.Current is null || _parts.Proposer.Sessions.Current is not { Closed: false })
            return;
        try
        {
            await _parts.Away.AskAsync(_parts.Shards, cancellation).ConfigureAwait(false);
            _news.Look();
            if (_parts.Metadata.News is not { HasHeals: false })
                await _heal.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            await _disks.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            _news.Look();
            if (await _rebalance.RunAsync((uint)partition, cancellation).ConfigureAwait(false))
                NoteMoved(partition);
            if (_parts.Metadata.News is not { HasGarbage: false })
                await _garbage.RunAsync((uint)partition, cancellation).ConfigureAwait(false);

            // Search all disks now and then. If one was out of reach, search it when it is back, without searching the others again.
            if (OrphansAreDue(partition))
                _missed[partition] = await _orphans.RunAsync(partition, null, cancellation).ConfigureAwait(false);
            else if (_missed.TryGetValue(partition, out IReadOnlyList<uint>? missed) && missed.Count > 0)
                _missed[partition] = await _orphans.RunAsync(partition, missed, cancellation).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.Failure is StoreFailure.Unavailable or StoreFailure.Unknown or StoreFailure.Busy)
        {
            // Without the metadata group nothing can be done. The next round tries again.
            Log.Waiting(_log, partition, error.Message);
        }
    }

    /// <summary>Counts as a move, because only the node before knows whether it has just moved shards.</summary>
    public void TakeOver(int partition) => NoteMoved(partition);

    private void NoteMoved(int partition)
    {
        lock (_orphansSeen)
            _moved[partition] = _parts.Time.GetTimestamp();
    }

    private bool OrphansAreDue(int partition)
    {
        long now = _parts.Time.GetTimestamp();
        lock (_orphansSeen)
        {
            bool hasMoved = _moved.TryGetValue(partition, out long moved);
            TimeSpan interval = hasMoved ? _parts.Settings.OrphanIntervalMoved : _parts.Settings.OrphanInterval;
            if (_orphansSeen.TryGetValue(partition, out long last) && _parts.Time.GetElapsedTime(last, now) < interval)
                return false;
            _orphansSeen[partition] = now;

            // A search just after a move leaves the old extents to running reads, so another one must follow.
            if (hasMoved && _parts.Time.GetElapsedTime(moved, now) >= interval)
                _moved.Remove(partition);
            return true;
        }
    }
}
