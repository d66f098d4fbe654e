using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting.Partitions;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// One round over one of the 64 partitions: heal queue, new disks, moves, conversion and garbage. A round that runs on two nodes
/// at once does no harm: everything it changes is decided by compare-and-set on generations or is a delete of what nobody names.
/// </summary>
internal sealed class PartitionWork : IPartitionWork
{
    private readonly MaintenanceParts _parts;
    private readonly HealWork _heal;
    private readonly LossRecheck _losses;
    private readonly DiskHealWork _disks;
    private readonly RebalanceWork _rebalance;
    private readonly ConversionWork _conversion;
    private readonly GarbageWork _garbage;
    private readonly HealNews _news;
    private readonly ILogger _log;
    private readonly ConcurrentDictionary<int, bool> _running = [];
    private readonly ConcurrentDictionary<int, bool> _hasMore = [];
    private readonly ConcurrentDictionary<int, ClusterView> _settledAt = [];

    public PartitionWork(MaintenanceParts parts, RewriteWork rewrite, ILogger log)
    {
        _parts = parts;
        _log = log;
        var keeper = new RowKeeper(parts, log);
        _heal = new HealWork(parts, keeper, rewrite);
        _losses = new LossRecheck(parts, new LossCheck(parts, log));
        _disks = new DiskHealWork(parts, keeper, log);
        _rebalance = new RebalanceWork(parts, keeper, rewrite);
        _conversion = new ConversionWork(parts, rewrite);
        _garbage = new GarbageWork(parts, log);
        _news = new HealNews(parts.Progress, parts.Pace, log, parts.Time);
    }

    /// <inheritdoc/>
    public async Task RunAsync(int partition, CancellationToken cancellation)
    {
        _hasMore[partition] = false;
        _settledAt.TryRemove(partition, out _);
        // The round of an earlier keeper may not have ended yet.
        if (_parts.Cluster.Current is not { } cluster || _parts.Proposer.Sessions.Current is not { Closed: false }
            || !_running.TryAdd(partition, true))
        {
            return;
        }

        try
        {
            bool wasHealthy = IsHealthy(cluster);
            await _parts.Away.AskAllAsync(cluster.NodesOfStorages, _parts.Shards, cancellation).ConfigureAwait(false);
            await _parts.Away.AskAsync(_parts.Shards, cancellation).ConfigureAwait(false);
            _news.Look();
            bool hasHeals = _parts.Metadata.News is not { HasHeals: false };
            if (!hasHeals)
                _heal.Forget((uint)partition);
            bool more = hasHeals && await _heal.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            more |= await _disks.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            _news.Look();
            more |= await _rebalance.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            more = more || await _losses.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            more = more || await _conversion.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            // Newer metadata may still name what this one has deleted or rewritten.
            more |= !_parts.Cluster.Require().Holds.PausesDeletions && _parts.Metadata.News is not { HasGarbage: false }
                && await _garbage.RunAsync((uint)partition, cancellation).ConfigureAwait(false);
            _hasMore[partition] = more;
            if (wasHealthy && !more && !_news.IsHealing && _rebalance.IsDone((uint)partition, cluster))
                _settledAt[partition] = cluster;
        }
        catch (StoreException error) when (error.Failure is StoreFailure.Unavailable or StoreFailure.Unknown or StoreFailure.Busy)
        {
            // Without the metadata group nothing can be done. The next round tries again.
            Log.Waiting(_log, partition, error.Message);
        }
        finally
        {
            _running.TryRemove(partition, out _);
        }
    }

    /// <inheritdoc/>
    public bool HasMore(int partition) => _hasMore.GetValueOrDefault(partition);

    /// <inheritdoc/>
    public bool ExpectsWork(int partition) => _parts.Metadata.News?.HasGarbage ?? _garbage.FoundRows((uint)partition);

    /// <inheritdoc/>
    public bool IsSettled(int partition) => _settledAt.TryGetValue(partition, out ClusterView? cluster)
        && ReferenceEquals(cluster, _parts.Cluster.Current) && IsHealthy(cluster) && !_losses.IsDue((uint)partition);

    /// <inheritdoc/>
    public void HandOver(int partition)
    {
        _heal.Forget((uint)partition);
        _disks.Forget((uint)partition);
        _rebalance.Forget((uint)partition);
        _conversion.Forget((uint)partition);
    }

    private bool IsHealthy(ClusterView cluster) => _parts.Metadata.News is { HasHeals: false, HasGarbage: false }
        && cluster.Counters.Conversion is not { IsRunning: true }
        && cluster.Storages.Values.All(disk => disk.State == StorageState.StorageRemoved
            || (disk.State == StorageState.StorageNormal && _parts.Away.Look(disk.Id) == TimeSpan.Zero));
}
