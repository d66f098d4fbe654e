using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>How the heal of a row ended.</summary>
/// <param name="Row">The row as it stands afterwards.</param>
/// <param name="Done">True if all shards asked for are durable.</param>
/// <param name="Contradicts">True if a rebuilt shard is not the one that the row names: the object has to be written anew.</param>
internal readonly record struct HealOutcome(DataRow Row, bool Done, bool Contradicts = false);

/// <summary>
/// Brings the shards of one data row to their places: heals them where they are, or puts them on other disks by compare-and-set. If it fails
/// half-way, it leaves extents that no row names, and orphan collection deletes them. Thread-safe.
/// </summary>
internal sealed partial class RowKeeper(MaintenanceParts parts, ILogger log)
{
    private static readonly TimeSpan FullFor = TimeSpan.FromMinutes(1);

    private readonly ShardRebuilder _rebuilder = new(parts);
    private readonly ShardMover _mover = new(parts);
    private readonly ConcurrentDictionary<uint, long> _full = [];
    private readonly LossCheck _loss = new(parts, log);
    private readonly HealBackoff _backoff = new(parts.Time);

    /// <summary>True if a storage id has lately refused a shard for lack of space.</summary>
    public bool IsFull(uint storageId)
        => parts.IsFull(storageId)
            || (_full.TryGetValue(storageId, out long since) && parts.Time.GetElapsedTime(since) < FullFor);

    /// <summary>
    /// Rebuilds shards where the row has them, or elsewhere if that place is gone for good, leaving, or full.
    /// </summary>
    /// <param name="turn">Has the row.</param>
    /// <param name="bucket">A bucket that refers to it.</param>
    /// <param name="shards">What to rebuild.</param>
    /// <param name="queued">True if the heal queue has the row: the metadata group has to hear of the end.</param>
    /// <param name="cancel">Ends the work.</param>
    public async Task<HealOutcome> HealAsync(
        RowTurn turn, BucketRow bucket, IReadOnlyList<uint> shards, bool queued, CancellationToken cancel)
    {
        DataRow row = turn.Row!;
        if (_backoff.IsPaused(row.DataId))
            return new HealOutcome(row, false);
        HealOutcome? healed = await TryHealAsync(turn, row, bucket, shards, queued, cancel).ConfigureAwait(false);
        if (healed is null && shards.Count <= row.ParityShards)
            return new HealOutcome(row, false);

        // Without a disk to write to, no rebuild has shown whether the data can be read.
        if (healed is null && !turn.IsLost)
            await _loss.RecordAsync(turn, bucket).ConfigureAwait(false);
        HealOutcome result = healed ?? new HealOutcome(row, false);
        _backoff.Note(row.DataId, result.Done);
        return result;
    }

    // Null if there was nothing to try, because a disk is only briefly out of reach.
    private async Task<HealOutcome?> TryHealAsync(
        RowTurn turn, DataRow row, BucketRow bucket, IReadOnlyList<uint> shards, bool queued, CancellationToken cancel)
    {
        string name = NameOf(row);
        try
        {
            List<ShardTask> tasks = Tasks(row, shards, turn);
            if (tasks.Count == 0)
                return null;
            List<(uint StorageId, ShardToDelete[] Shards)> older = await OlderAsync(row, tasks, cancel).ConfigureAwait(false);
            IReadOnlyList<ShardOutcome> outcomes = await RebuildAsync(turn, bucket, tasks, cancel).ConfigureAwait(false);
            ShardOutcome[] good = Judge(outcomes, name);
            bool contradicts = outcomes.Any(outcome => outcome.Failure is WrongDigestException);
            if (good.Length == 0)
                return new HealOutcome(row, false, contradicts);
            bool tell = queued || good.Any(outcome => row.Missing.Contains(outcome.Task.Shard)
                || row.Placement[(int)outcome.Task.Shard] != outcome.Task.StorageId);
            DataRow? placed = !tell ? row
                : await PlaceAsync(row, [.. good.Select(outcome => outcome.Put)], turn, name).ConfigureAwait(false);
            if (placed is null)
                return new HealOutcome(row, false);
            foreach (ShardOutcome outcome in good)
            {
                parts.Progress.Healed(outcome.Put.SizeHint);
                Log.Healed(log, outcome.Task.Shard, name, outcome.Task.StorageId);
            }

            foreach ((uint storageId, ShardToDelete[] attempts) in older.Where(item => good.Any(o => o.Task.StorageId == item.StorageId)))
                await parts.Shards.DeleteAsync(new DeleteShardsRequest(storageId, attempts), cancel).ConfigureAwait(false);
            return new HealOutcome(placed, good.Length == shards.Count, contradicts);
        }
        catch (Exception error) when (IsExpected(error, cancel))
        {
            parts.Progress.Failed();
            Log.NotHealed(log, string.Join(',', shards), name, error.Message);
            return new HealOutcome(row, false);
        }
    }

    private async Task<IReadOnlyList<ShardOutcome>> RebuildAsync(
        RowTurn turn, BucketRow bucket, List<ShardTask> tasks, CancellationToken cancel)
    {
        DataRow row = turn.Row!;
        try
        {
            return await _rebuilder.RebuildAsync(row, bucket, tasks, cancel).ConfigureAwait(false);
        }
        catch (StoreException error)
            when (!turn.IsLost && (error.Failure == StoreFailure.Damaged || row.Placement.Any(_loss.IsAbandoned)))
        {
            await _loss.RecordAsync(turn, bucket).ConfigureAwait(false);
            throw;
        }
    }

    private List<ShardTask> Tasks(DataRow row, IReadOnlyList<uint> shards, RowTurn turn)
    {
        List<ShardTask> tasks = [];
        uint[] placement = [.. row.Placement];
        foreach (uint shard in shards)
        {
            uint own = row.Placement[(int)shard];
            if (TargetOf(row, (int)shard, placement) is not { } storageId)
                continue;
            placement[shard] = storageId;
            tasks.Add(new ShardTask(shard, storageId, storageId == own ? row.WriteId : turn.WriteId));
        }

        return tasks;
    }

    // The shard's own disk if it works, another disk if it is gone, and none if it is only briefly out of reach.
    private uint? TargetOf(DataRow row, int shard, uint[] placement)
    {
        uint own = row.Placement[shard];
        StorageCondition at = parts.ConditionOf(own);
        if (at == StorageCondition.Away || (at == StorageCondition.Good && !IsFull(own)))
            return at == StorageCondition.Good ? own : null;
        ClusterView cluster = parts.Cluster.Require();
        var hash = new ObjectHash(row.ObjectHash.Span);
        uint other = FirstOf(id => cluster.Spread.Allows(placement, shard, id)) ?? FirstOf(_ => true) ?? 0;

        // If there is no other place, a leaving disk is better than none.
        return other != 0 ? other : at == StorageCondition.Leaving && parts.Usable(own) ? own : null;

        uint? FirstOf(Func<uint, bool> fits) => cluster.Ring.Place(
            hash, 1,
            id => !placement.Contains(id) && !row.Placement.Contains(id) && parts.ConditionOf(id) == StorageCondition.Good && !IsFull(id)
                && fits(id),
            cluster.Balance.AvoidedBy(hash)) is [uint found] ? found : null;
    }

    private ShardOutcome[] Judge(IReadOnlyList<ShardOutcome> outcomes, string name)
    {
        foreach (ShardOutcome outcome in outcomes.Where(outcome => !outcome.Ok))
        {
            parts.Progress.Failed();
            if (outcome.Failure is ShardException { Error: ShardError.Full })
                _full[outcome.Task.StorageId] = parts.Time.GetTimestamp();
            if (outcome.Failure is WrongDigestException)
                Log.WrongDigest(log, outcome.Task.Shard, name);
            else
                Log.NotHealed(log, $"{outcome.Task.Shard} on disk {outcome.Task.StorageId}", name, outcome.Failure!.Message);
        }

        return [.. outcomes.Where(outcome => outcome.Ok)];
    }

    // List the old copies before the new one is durable. So everything listed is older, and the work of a later heal is never deleted.
    private async Task<List<(uint StorageId, ShardToDelete[] Shards)>> OlderAsync(
        DataRow row, List<ShardTask> tasks, CancellationToken cancel)
    {
        List<(uint, ShardToDelete[])> older = [];
        var hash = new ObjectHash(row.ObjectHash.Span);
        foreach (ShardTask task in tasks)
        {
            ShardPage page = await parts.Shards.ListAsync(
                new ListShardsRequest(task.StorageId, hash, hash, ReadOnlyMemory<byte>.Empty, ProtocolLimits.BatchMax), cancel)
                .ConfigureAwait(false);
            ShardToDelete[] attempts = [.. page.Rows.Where(found => found.Key == new ShardKey(hash, task.Shard))
                .Select(found => new ShardToDelete(found.Key, found.AttemptId))];
            if (attempts.Length > 0)
                older.Add((task.StorageId, attempts));
        }

        return older;
    }

    // Returns null if the row changed meanwhile. Leave the new extents to orphan collection and do not delete them: the row may name their places by
    // now, and then the older copies there may be deleted at any moment.
    private async Task<DataRow?> PlaceAsync(
        DataRow row, PutShardRequest[] puts, RowTurn turn, string name)
    {
        ClusterView cluster = parts.Cluster.Require();
        uint[] placement = [.. row.Placement];
        var place = new PlaceShards { DataId = row.DataId, Generation = row.Generation };
        foreach (PutShardRequest put in puts)
        {
            placement[put.ShardIndex] = put.StorageId;
            place.Places.Add(new ShardPlace { Shard = put.ShardIndex, StorageId = put.StorageId });
        }

        if (PlacementPlan.Follows(placement, cluster, row))
            place.Epoch = cluster.Epoch;
        ResultCode code = await turn.PlaceAsync(place).ConfigureAwait(false);
        if (code == ResultCode.ResultOk)
        {
            DataRow placed = row.Clone();
            placed.Generation++;
            foreach (ShardPlace shard in place.Places)
            {
                placed.Placement[(int)shard.Shard] = shard.StorageId;
                placed.Missing.Remove(shard.Shard);
            }

            return placed;
        }

        parts.Progress.Failed();
        Log.NotHealed(log, string.Join(',', puts.Select(put => put.ShardIndex)), name, code.ToString());
        return null;
    }

    private static string NameOf(DataRow row) => Convert.ToHexStringLower(row.ObjectHash.Span);

    private static bool IsExpected(Exception error, CancellationToken cancel)
        => error is ShardException or IOException or StoreException
            || (error is OperationCanceledException && !cancel.IsCancellationRequested);
}
