using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Brings rows to the places and the code of the ring, in two walks. The first takes only rows that name a lost or leaving disk. The
/// second takes all rows, once after each change of the ring: it moves shards to new disks and apart, and rewrites rows of another code.
/// A disk that is briefly away starts neither of them. During a safety hold the old shards are not deleted and would fill the
/// disks, so the second walk then takes only rows that have too many shards in one failure domain.
/// </summary>
internal sealed class RebalanceWork(MaintenanceParts parts, RowKeeper keeper, RewriteWork rewrite)
{
    // Nothing new is written to a lost disk, so rows that still name one have found no other place.
    private static readonly TimeSpan LostRest = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<uint, PartitionWalk> _empties = [];
    private readonly ConcurrentDictionary<uint, PartitionWalk> _tidies = [];

    /// <summary>One round over a partition. True if the time ran out.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        ClusterView cluster = parts.Cluster.Require();
        ILookup<StorageCondition, uint> disks = cluster.Storages.Keys.Order().ToLookup(parts.ConditionOf);
        bool rewrites = cluster.FeatureLevel >= Feature.NewCodes && UploadPlan.IsFullWidth(cluster, parts.TakesWrites);
        PlanRows plan = rows => Task.FromResult(rows.Select(row => Plan(row, rewrites)).OfType<RowTask>());

        PartitionWalk tidy = _tidies.GetOrAdd(partition, _ => new PartitionWalk(parts, "tidy", partition));
        bool isHeld = cluster.Holds.PausesJobs;
        string about = $"{cluster.Epoch}/{string.Join(',', disks[StorageCondition.Lost])}{(isHeld ? "/held" : "")}";
        await tidy.AimAsync(about, 1, cancel).ConfigureAwait(false);
        if (await EmptyAsync(partition, cluster, disks, plan, cancel).ConfigureAwait(false))
            return true;

        if (cluster.Holds.Divergence is not null || (isHeld && Redundancy.CrowdedRows(cluster) == 0))
        {
            parts.Progress.MovesLeft.TryRemove(partition, out _);
            return false;
        }

        bool allHere = !disks[StorageCondition.Away].Any();
        if (allHere)
            tidy.RepeatIfLeft();
        // The heal queue has the rows that got fewer shards, or crowded ones, while hosts were away.
        long recoded = rewrites && !isHeld ? Redundancy.OfOtherCodes(cluster).Rows - (long)cluster.Counters.HealRows : 0;
        bool isWhole = allHere && !disks[StorageCondition.Lost].Any();
        long crowded = isWhole ? Redundancy.CrowdedRows(cluster) - (long)cluster.Counters.HealRows : 0;
        tidy.RepeatIfStuck(Math.Max(0, recoded) + Math.Max(0, crowded), TimeSpan.Zero);
        await tidy.RunAsync([], isHeld ? PlanCrowdedAsync : plan, cancel).ConfigureAwait(false);
        parts.Progress.MovesLeft[partition] = recoded > 0 ? 0 : tidy.RowsLeft;

        // If the partition has left during the round, no later round would correct the count.
        if (!_tidies.ContainsKey(partition))
            parts.Progress.MovesLeft.TryRemove(partition, out _);
        return !tidy.HasEnded;
    }

    /// <summary>True if no walk of a partition has rows left, or will begin again by itself. Not during its round.</summary>
    public bool IsDone(uint partition, ClusterView cluster)
        => _tidies.GetValueOrDefault(partition) is { IsWhole: true } && !_empties.ContainsKey(partition)
            && Redundancy.CrowdedRows(cluster) == 0 && Redundancy.OfOtherCodes(cluster).Rows == 0;

    /// <summary>Forgets the walks of a partition, because another node may go on with them.</summary>
    public void Forget(uint partition)
    {
        _empties.TryRemove(partition, out _);
        _tidies.TryRemove(partition, out _);
        parts.Progress.MovesLeft.TryRemove(partition, out _);
    }

    private async Task<bool> EmptyAsync(
        uint partition, ClusterView cluster, ILookup<StorageCondition, uint> disks, PlanRows plan, CancellationToken cancel)
    {
        uint[] lost = [.. disks[StorageCondition.Lost].Where(IsNamed)], leaving = [.. disks[StorageCondition.Leaving].Where(IsNamed)];
        parts.Pace.LostDisks = lost.Length;
        if (lost.Length + leaving.Length == 0)
        {
            _empties.TryRemove(partition, out _);
            return false;
        }

        PartitionWalk walk = _empties.GetOrAdd(partition, _ => new PartitionWalk(parts, "empty", partition));
        string about = $"{cluster.Epoch}/{string.Join(',', disks[StorageCondition.Lost])}/{string.Join(',', disks[StorageCondition.Leaving])}";
        await walk.AimAsync(about, Redundancy.ShardsOn(cluster, lost), cancel).ConfigureAwait(false);
        // A gate with the previous ring may have committed a shard on a leaving disk late.
        walk.RepeatIfStuck(lost.Concat(leaving).Sum(id => (long)cluster.Use[id]), leaving.Length > 0 ? TimeSpan.Zero : LostRest);
        walk.RepeatIfLeft();
        await walk.RunAsync([.. lost, .. leaving], plan, cancel).ConfigureAwait(false);
        return !walk.HasEnded;

        bool IsNamed(uint storageId) => cluster.Use.GetValueOrDefault(storageId) > 0;
    }

    private Task<IEnumerable<RowTask>> PlanCrowdedAsync(IReadOnlyList<DataRow> rows) => Task.FromResult(rows
        .Where(row => parts.Cluster.Require().Spread.IsCrowded(row.Placement))
        .Select(row => Plan(row, rewrites: false)).OfType<RowTask>());

    private RowTask? Plan(DataRow row, bool rewrites)
    {
        bool isRecoded = rewrites && !DataShape.Follows(row, parts.Cluster.Require().Geometry);
        if (!isRecoded && Wanted(row).Count == 0)
            return null;
        int lacks = row.Placement.Where((id, shard) => row.Missing.Contains((uint)shard) || parts.ConditionOf(id) == StorageCondition.Lost).Count();
        int spare = (int)row.ParityShards - lacks + (lacks == 0 ? RowTask.Whole : 0);
        return new RowTask(row.DataId, spare, turn => isRecoded ? RewriteAsync(turn.Row!, turn.Cancel) : MoveAsync(turn, turn.Cancel));
    }

    // The moves if no disk were full or briefly away. A row is not done before it has them.
    private IReadOnlyList<ShardMove> Wanted(DataRow row) => PlacementPlan.Moves(
        row, parts.Cluster.Require(), id => parts.ConditionOf(id) is var at && at == StorageCondition.Away ? StorageCondition.Good : at);

    private async Task<bool> MoveAsync(RowTurn turn, CancellationToken cancel)
    {
        IReadOnlyList<ShardMove> moves = PlacementPlan.Moves(turn.Row!, parts.Cluster.Require(), parts.ConditionOf, keeper.IsFull);
        int wanted = Wanted(turn.Row!).Count;
        return (moves.Count == 0 || await keeper.MoveAsync(turn, moves, cancel).ConfigureAwait(false)) && moves.Count >= wanted;
    }

    private async Task<bool> RewriteAsync(DataRow row, CancellationToken cancel)
        => DataShape.Follows(row, parts.Cluster.Require().Geometry)
            || await parts.BucketAsync(row, cancel).ConfigureAwait(false) is not { } bucket
            || await rewrite.RunAsync(row, bucket, contradicts: false, cancel).ConfigureAwait(false);
}
