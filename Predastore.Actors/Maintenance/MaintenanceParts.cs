using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;

namespace Predastore.Actors.Maintenance;

/// <summary>What maintenance of one process works with.</summary>
/// <param name="Metadata">Way to the metadata group.</param>
/// <param name="Proposer">Commands with a definite outcome, under the maintenance session.</param>
/// <param name="Shards">Shards wherever they are.</param>
/// <param name="Cluster">Ring and geometry.</param>
/// <param name="Keys">Bucket keys.</param>
/// <param name="Usable">True for storage ids that are worth a request now.</param>
/// <param name="Time">Clock of rates and intervals; nothing safe rests on it.</param>
internal sealed record MaintenanceParts(
    IMetadata Metadata, Proposer Proposer, IShardAccess Shards, ClusterViewHolder Cluster, KeyCache Keys, Func<uint, bool> Usable,
    TimeProvider Time)
{
    /// <summary>Time for one metadata query.</summary>
    public static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    // A failed drive is not a host that reboots. This only lets a reset of its controller pass.
    private static readonly TimeSpan RebuildFailedAfter = TimeSpan.FromMinutes(1);

    /// <summary>Rates and intervals.</summary>
    public MaintenanceSettings Settings { get; init; } = new();

    /// <summary>What bounds the work.</summary>
    public required MaintenancePace Pace { get; init; }

    /// <summary>What was done.</summary>
    public required MaintenanceProgress Progress { get; init; }

    /// <summary>How long storage ids have been out of reach.</summary>
    public required AwayClock Away { get; init; }

    /// <summary>
    /// True for storage ids that have just refused a write for lack of space. They are usable, and keep what they hold.
    /// </summary>
    public Func<uint, bool> IsFull { get; init; } = static _ => false;

    /// <summary>True for slow disks and for the disks of slow nodes, including this node. They are usable.</summary>
    public Func<uint, bool> IsSlow { get; init; } = Shards.IsSlow;

    /// <summary>Counts a corrupted shard of a row against the health of its disk.</summary>
    public Func<DataRow, int, CancellationToken, Task>? Corrupted { get; set; }

    /// <summary>Asks all nodes for their reports, with a timeout.</summary>
    public Func<Task<IReadOnlyDictionary<uint, NodeReport>>>? NodeReports { get; set; }

    /// <summary>True for storage ids that are worth a new shard now.</summary>
    public bool TakesWrites(uint storageId) => Usable(storageId) && !IsFull(storageId);

    /// <summary>Keeps the positions of walks.</summary>
    public IJobCursors Cursors => new JobCursors(Metadata, () => Cluster.Require().FeatureLevel, Time);

    /// <summary>True once a round that began at a timestamp has had its time.</summary>
    public bool IsOver(long started) => Time.GetElapsedTime(started) > Settings.RoundMax;

    /// <summary>How a storage id stands, as its row and this process see it. One in maintenance is never lost.</summary>
    public StorageCondition ConditionOf(uint storageId)
    {
        ClusterView cluster = Cluster.Require();
        bool isExpected = cluster.Storages.GetValueOrDefault(storageId)?.MaintenanceUntilMs > Time.GetUtcNow().ToUnixTimeMilliseconds();
        TimeSpan wait = Settings.RelocateAfter;
        if (wait > RebuildFailedAfter && Away.HasFailed(storageId))
            wait = RebuildFailedAfter;
        return PlacementPlan.ConditionOf(cluster, storageId, Away.Look(storageId), isExpected ? TimeSpan.MaxValue : wait);
    }

    /// <summary>True if background work has given a storage id up.</summary>
    public bool IsLost(uint storageId) => Away.IsAway(storageId) && ConditionOf(storageId) == StorageCondition.Lost;

    /// <summary>Asks the metadata group.</summary>
    public Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => Metadata.QueryAsync(query, QueryTimeout, cancel);

    /// <summary>Proposes a command that needs no write session, because it does no harm if it is applied twice.</summary>
    public Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
        => Metadata.ProposeAsync(command.WithLevelAndTime(Time), QueryTimeout, cancel);

    /// <summary>Queues shards of a row for heal where it has them. False if it does not name them there any more.</summary>
    public async Task<bool> QueueAsync(DataRow row, IEnumerable<uint> shards, string reason, CancellationToken cancel)
    {
        var queue = new QueueHeal { DataId = row.DataId, Reason = reason };
        queue.Places.AddRange(shards.Select(shard => new ShardPlace { Shard = shard, StorageId = row.Placement[(int)shard] }));
        if (reason == "damaged" && Corrupted is { } report)
            await Task.WhenAll(queue.Places.Select(place => report(row, (int)place.Shard, cancel))).ConfigureAwait(false);
        CommandResult result = await Proposer.RunAsync(new Command { QueueHeal = queue }, cancel).ConfigureAwait(false);
        return result.Code == ResultCode.ResultOk;
    }

    /// <summary>A bucket whose key opens the data of a row; null if none of them exists any more.</summary>
    public Task<BucketRow?> BucketAsync(DataRow row, CancellationToken cancel)
        => BucketAsync(row, query => QueryAsync(query, cancel));

    /// <inheritdoc cref="BucketAsync(DataRow, CancellationToken)"/>
    public static async Task<BucketRow?> BucketAsync(DataRow row, Func<Query, Task<QueryResult>> ask)
    {
        foreach (WrappedKey key in row.Keys)
        {
            QueryResult found = await ask(new Query { GetBucket = new GetBucket { Id = key.BucketId } }).ConfigureAwait(false);
            if (found.Code == ResultCode.ResultOk)
                return found.Bucket;
        }

        return null;
    }
}
