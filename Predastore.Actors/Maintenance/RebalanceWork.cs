using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Moves shards to their places on the ring: those of crowded rows and rows with an older epoch, and those of draining or lost disks. If a walk over a
/// partition finds nothing, the partition is skipped until the ring or the condition of a disk changes.
/// </summary>
internal sealed class RebalanceWork(MaintenanceParts parts, RowKeeper keeper)
{
    private readonly ConcurrentDictionary<uint, State> _partitions = [];

    /// <summary>One round over a partition. True if shards were moved: their old extents are orphans soon.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        ClusterView cluster = parts.Cluster.Require();
        string picture = Picture(cluster, out bool mustEmpty);
        State state = _partitions.GetOrAdd(partition, _ => new State());
        if (state.Picture != picture)
        {
            state.Picture = picture;
            state.After = ByteString.Empty;
            state.Settled = false;
            state.Left = false;
        }

        // While rows still name a leaving disk, walk again, because a gate with the previous ring may have committed late.
        return (!state.Settled || mustEmpty) && await WalkAsync(partition, cluster, state, cancel).ConfigureAwait(false);
    }

    private async Task<bool> WalkAsync(uint partition, ClusterView cluster, State state, CancellationToken cancel)
    {
        long started = parts.Time.GetTimestamp();
        bool moved = false;
        while (true)
        {
            QueryResult page = await parts.QueryAsync(
                new Query { WalkData = new WalkData { Partition = partition, After = state.After, Limit = parts.Settings.PageRows } }, cancel)
                .ConfigureAwait(false);
            foreach (DataRow row in page.DataRows)
            {
                if (CanMove(row, cluster, state))
                {
                    using IDisposable turn = await parts.Pace.EnterAsync(cancel).ConfigureAwait(false);
                    if (await MoveAsync(row.DataId, cluster, cancel).ConfigureAwait(false))
                        moved = true;
                    else
                        state.Left = true;
                }

                // Check the time after each row. A page of large objects can take longer than a round, and the work after the moves would never run.
                state.After = row.DataId;
                if (parts.Time.GetElapsedTime(started) > parts.Settings.RoundMax)
                    return moved;
            }

            if (!page.Truncated)
                break;
            state.After = page.NextCursor;
        }

        state.Settled = !state.Left;
        state.After = ByteString.Empty;
        state.Left = false;
        return moved;
    }

    // If the place of a shard is full, the walk is repeated, because nothing else tells when that disk has room again.
    private bool CanMove(DataRow row, ClusterView cluster, State state)
    {
        IReadOnlyList<ShardMove> wanted = PlacementPlan.Moves(row, cluster, keeper.ConditionOf);
        if (!wanted.Any(move => keeper.IsFull(move.To)))
            return wanted.Count > 0;
        state.Left = true;
        return PlacementPlan.Moves(row, cluster, keeper.ConditionOf, keeper.IsFull).Count > 0;
    }

    private async Task<bool> MoveAsync(ByteString dataId, ClusterView cluster, CancellationToken cancel)
    {
        // Read the row again, because the page may be minutes old and the shard may have moved.
        QueryResult now = await parts.QueryAsync(new Query { GetData = new GetData { DataId = dataId } }, cancel).ConfigureAwait(false);
        if (now.Data is not { } row)
            return true;
        IReadOnlyList<ShardMove> moves = PlacementPlan.Moves(row, cluster, keeper.ConditionOf, keeper.IsFull);
        return moves.Count == 0 || await keeper.MoveAsync(row, moves, cancel).ConfigureAwait(false);
    }

    // What the decisions of a walk rest on, besides the rows.
    private string Picture(ClusterView cluster, out bool mustEmpty)
    {
        mustEmpty = false;
        List<string> gone = [];
        foreach (uint id in cluster.Storages.Keys.Order())
        {
            StorageCondition condition = keeper.ConditionOf(id);
            // Include disks that are briefly out of reach. When one returns, shards that waited for it can move.
            if (condition != StorageCondition.Good)
                gone.Add($"{id}:{condition}");
            mustEmpty |= condition == StorageCondition.Leaving && cluster.Use.GetValueOrDefault(id) > 0;
        }

        return $"{cluster.Epoch}/{string.Join(',', gone)}";
    }

    private sealed class State
    {
        public string Picture { get; set; } = "";

        public ByteString After { get; set; } = ByteString.Empty;

        public bool Settled { get; set; }

        public bool Left { get; set; }
    }
}
