using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Fills new disks. It walks the data rows of a partition, asks the disks which shards they have, and rebuilds the missing ones, all shards of a row
/// in one pass. If a row cannot be healed although all its disks answer, the heal queue gets it. A finished partition is recorded in Raft, and the
/// last one ends the healing. Rows that lack several shards go first.
/// </summary>
internal sealed class DiskHealWork(MaintenanceParts parts, RowKeeper keeper, ILogger log)
{
    private readonly ConcurrentDictionary<uint, PartitionWalk> _walks = [];

    /// <summary>One round over a partition, for all healing storage ids that answer. True if the time ran out.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        ClusterView cluster = parts.Cluster.Require();
        StorageRow[] disks = [.. cluster.Storages.Values
            .Where(row => row.State == StorageState.StorageHealing && ((row.Healed >> (int)partition) & 1) == 0 && parts.Usable(row.Id))
            .OrderBy(row => row.Id)];
        if (disks.Length == 0)
            return false;

        // If the set of new disks has changed, or one has lost shards again, the laps so far do not hold for them.
        uint[] ids = [.. disks.Select(disk => disk.Id)];
        PartitionWalk walk = _walks.GetOrAdd(partition, _ => new PartitionWalk(parts, "fill", partition));
        string about = string.Join(',', disks.Select(disk => $"{disk.Id}:{disk.Renewed}"));
        await walk.AimAsync(about, Redundancy.ShardsOn(cluster, ids), cancel).ConfigureAwait(false);
        if (!walk.IsWhole)
            walk.Repeat(TimeSpan.Zero);
        await walk.RunAsync(ids, rows => PlanAsync(ids, rows, cancel), cancel).ConfigureAwait(false);

        foreach (StorageRow disk in walk.IsWhole || (walk.HasEnded && Planted.Has(PlantedBug.HealedUnseen)) ? disks : [])
            await TellAsync(disk, partition, cancel).ConfigureAwait(false);
        return !walk.HasEnded;
    }

    /// <summary>Forgets the walk of a partition, because another node may have gone on with it.</summary>
    public void Forget(uint partition) => _walks.TryRemove(partition, out _);

    private async Task TellAsync(StorageRow disk, uint partition, CancellationToken cancel)
    {
        CommandResult result = await parts.Proposer.RunAsync(
            new Command
            {
                HealedPartition = new HealedPartition { StorageId = disk.Id, Renewed = disk.Renewed, Partition = partition },
            },
            cancel).ConfigureAwait(false);
        if (result.Storage?.State == StorageState.StorageNormal)
            Log.DiskHealed(log, disk.Id);
    }

    private async Task<IEnumerable<RowTask>> PlanAsync(uint[] disks, IReadOnlyList<DataRow> rows, CancellationToken cancel)
    {
        List<(DataRow Row, uint Shard)>?[] found = await Task.WhenAll(disks.Select(disk => MissingAsync(disk, rows, cancel))).ConfigureAwait(false);
        uint[] silent = [.. disks.Where((_, i) => found[i] is null)];
        ILookup<ByteString, uint> missing = found.SelectMany(shards => shards ?? []).ToLookup(item => item.Row.DataId, item => item.Shard);
        return from row in rows
               let isKnown = !row.Placement.Any(silent.Contains)
               let shards = missing[row.DataId].ToArray()
               where shards.Length > 0 || !isKnown
               select new RowTask(
                   row.DataId, (int)row.ParityShards - shards.Union(row.Missing).Count(),
                   async turn => await HealAsync(row, shards, turn, turn.Cancel).ConfigureAwait(false) && isKnown);
    }

    // Returns the shards that are missing on a disk, or null if the disk does not answer.
    private async Task<List<(DataRow Row, uint Shard)>?> MissingAsync(uint storageId, IReadOnlyList<DataRow> rows, CancellationToken cancel)
    {
        (DataRow Row, uint Shard)[] named = [.. rows
            .Select(row => (Row: row, Shard: row.Placement.IndexOf(storageId)))
            .Where(item => item.Shard >= 0).Select(item => (item.Row, (uint)item.Shard))];
        if (named.Length == 0)
            return [];
        try
        {
            IReadOnlyList<ShardRow?> found = await parts.Shards.StatAsync(
                new StatShardsRequest(
                    storageId, [.. named.Select(item => new ShardKey(new ObjectHash(item.Row.ObjectHash.Span), item.Shard))]),
                cancel).ConfigureAwait(false);
            return [.. named.Where((_, i) => found[i] is null)];
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            Log.DiskSilent(log, storageId, error.Message);
            return null;
        }
    }

    private async Task<bool> HealAsync(DataRow row, uint[] shards, RowTurn turn, CancellationToken cancel)
    {
        DataRow current = turn.Row!;
        if (current.ObjectHash != row.ObjectHash || await parts.BucketAsync(current, cancel).ConfigureAwait(false) is not { } bucket)
            return true;

        uint[] wanted = [.. current.Missing.Concat(shards.Where(shard => current.Placement[(int)shard] == row.Placement[(int)shard]))
            .Distinct()];
        if (wanted.Length == 0)
            return true;
        HealOutcome outcome = await keeper.HealAsync(turn, bucket, wanted, queued: current.Missing.Count > 0, cancel).ConfigureAwait(false);
        if (outcome.Done)
            return true;

        // If no shard can be rebuilt although all disks answer, leave the row to the heal queue. Otherwise this disk would stay HEALING for ever.
        return outcome.Row.Placement.All(parts.Usable)
            && await parts.QueueAsync(outcome.Row, wanted, "missing", cancel).ConfigureAwait(false);
    }
}
