using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Works through the heal queue of a partition: shards that writes, reads or the scrub found missing or damaged, and objects that were
/// written with fewer shards. Rows that lack several shards go first. A row that cannot be healed now waits for the next pass.
/// </summary>
internal sealed class HealWork(MaintenanceParts parts, RowKeeper keeper, RewriteWork rewrite)
{
    private const uint PagesOfBatch = 4;

    private readonly ConcurrentDictionary<(uint Partition, uint ShardsMin), ByteString> _after = [];
    private readonly ConcurrentDictionary<uint, ConcurrentDictionary<uint, long>> _unhealed = [];
    private readonly PostponedRewrites _postponed = new(parts);

    /// <summary>One round over a partition's queue, from where the one before stood. True if the time ran out.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        ClusterView cluster = parts.Cluster.Require();
        int lacksMax = cluster.Shapes?.Select(rows => rows.Shape).Where(shape => shape.HostsSpared >= 0)
            .Select(shape => shape.Lacks).DefaultIfEmpty().Max() ?? 0;
        for (int shardsMin = lacksMax; shardsMin > 1; shardsMin--)
        {
            if (await PassAsync(partition, (uint)shardsMin, cancel).ConfigureAwait(false))
                return true;
        }

        return await PassAsync(partition, 0, cancel).ConfigureAwait(false);
    }

    /// <summary>Forgets the counts of a partition whose queue is empty, or that another node takes over.</summary>
    public void Forget(uint partition)
    {
        _unhealed.TryRemove(partition, out _);
        parts.Progress.Unhealed.TryRemove(partition, out _);
    }

    private async Task<bool> PassAsync(uint partition, uint shardsMin, CancellationToken cancel)
    {
        long started = parts.Time.GetTimestamp();
        int parity = parts.Cluster.Require().Geometry.M;
        while (true)
        {
            var walk = new WalkHeals { Partition = partition, Limit = PagesOfBatch * parts.Settings.PageRows, ShardsMin = shardsMin };
            walk.Lost = false;
            walk.After = _after.GetValueOrDefault((partition, shardsMin), ByteString.Empty);
            QueryResult page = await parts.QueryAsync(new Query { WalkHeals = walk }, cancel).ConfigureAwait(false);
            IReadOnlyList<HealRow> due = _postponed.Due(page.Heals);

            // A rewrite needs the row as the heal has left it, so it follows in a batch of its own.
            ConcurrentQueue<RowTask> rewrites = [];
            ConcurrentQueue<uint> unhealed = [];
            IEnumerable<RowTask> heals = due.Select(heal => new RowTask(
                heal.DataId, parity - heal.Shards.Count, turn => HealAsync(heal, turn, rewrites, unhealed, cancel)));
            int begun = (await RowBatch.RunAsync(parts, heals, started, cancel).ConfigureAwait(false)).Length;
            await RowBatch.RunAsync(parts, rewrites, parts.Time.GetTimestamp(), cancel).ConfigureAwait(false);

            bool hasMore = begun < due.Count || page.Truncated;
            _after[(partition, shardsMin)] = begun < due.Count ? (begun == 0 ? walk.After : due[begun - 1].DataId)
                : hasMore ? page.NextCursor : ByteString.Empty;
            if (shardsMin == 0)
                Count(partition, unhealed, hasMore);
            if (!hasMore || begun < due.Count || parts.IsOver(started))
                return hasMore;
        }
    }

    private void Count(uint partition, IEnumerable<uint> disks, bool hasMore)
    {
        ConcurrentDictionary<uint, long> counts = _unhealed.GetOrAdd(partition, static _ => []);
        foreach (uint disk in disks)
            counts[disk] = counts.GetValueOrDefault(disk) + 1;
        if (!hasMore && _unhealed.TryRemove(partition, out _))
            parts.Progress.Unhealed[partition] = counts;
    }

    private async Task<bool> HealAsync(
        HealRow heal, RowTurn turn, ConcurrentQueue<RowTask> rewrites, ConcurrentQueue<uint> unhealed, CancellationToken cancel)
    {
        DataRow row = turn.Row!;
        if (await parts.BucketAsync(row, cancel).ConfigureAwait(false) is not { } bucket)
            return true;
        uint[] wanted = [.. row.Missing.Concat(heal.Shards).Distinct().Where(shard => shard < row.Placement.Count)];
        if (wanted.Length == 0 && heal.Rewrite && _postponed.TryPostpone(row))
            return false;
        if (wanted.Length == 0)
            return !heal.Rewrite || await rewrite.RunAsync(row, bucket, contradicts: false, cancel).ConfigureAwait(false);

        (row, bool done, bool contradicts) = await keeper.HealAsync(turn, bucket, wanted, queued: true, cancel).ConfigureAwait(false);
        foreach (uint shard in done ? [] : wanted)
            unhealed.Enqueue(row.Placement[(int)shard]);
        if (contradicts || (heal.Rewrite && row.Missing.Count == 0))
            rewrites.Enqueue(new RowTask(row.DataId, (int)row.ParityShards, _ => rewrite.RunAsync(row, bucket, contradicts, cancel)));
        return done;
    }
}
