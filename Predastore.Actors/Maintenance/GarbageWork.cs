using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Deletes the shards of data that has lost its last reference, once no open read can see it, and then the garbage row. A row stays until every disk
/// that it names has answered. The walk goes on with the next rows, and the next round continues where this one stopped.
/// </summary>
internal sealed class GarbageWork(MaintenanceParts parts, ILogger log)
{
    private const uint PartsPerStep = 500;
    private const uint PagesOfBatch = 32;

    // Commits on that disk wait for a delete, and all writes of the cluster for a command.
    private const int ShardsOfRequest = 512;
    private const int RowsOfCommand = 512;

    // A backup can pin millions of rows. After a page full of pinned rows, rounds look only at newer rows for this long.
    private static readonly TimeSpan PinnedPause = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<uint, long> _pinnedAt = [];
    private readonly ConcurrentDictionary<uint, ByteString> _after = [];
    private readonly ConcurrentDictionary<uint, bool> _foundRows = [];

    /// <summary>True if the last batch of a partition was not empty.</summary>
    public bool FoundRows(uint partition) => _foundRows.GetValueOrDefault(partition);

    /// <summary>One round over a partition. True if the time ran out.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        long started = parts.Time.GetTimestamp();
        QueryResult page;
        do
        {
            // Each request to a disk costs a sync, so a batch has many rows.
            List<GarbageRow> batch = [];
            ByteString after = _after.GetValueOrDefault(partition, ByteString.Empty);
            do
            {
                var walk = new WalkGarbage { Partition = partition, Limit = parts.Settings.PageRows, After = after };
                page = await parts.QueryAsync(new Query { WalkGarbage = walk }, cancel).ConfigureAwait(false);
                batch.AddRange(page.Garbage);
                after = page.NextCursor.IsEmpty ? after : page.NextCursor;
                if (page.Truncated && page.Garbage.Count < Math.Min(walk.Limit, MetadataQueries.RowsMax))
                    _pinnedAt.TryAdd(partition, parts.Time.GetTimestamp());
            }
            while (page.Truncated && batch.Count < PagesOfBatch * parts.Settings.PageRows && !parts.IsOver(started));

            _foundRows[partition] = batch.Count > 0;
            await ExpandAsync(batch, cancel).ConfigureAwait(false);
            await CollectAsync(batch, cancel).ConfigureAwait(false);
            _after[partition] = page.Truncated || SkipsPinned(partition) ? after : ByteString.Empty;
        }
        while (page.Truncated && !parts.IsOver(started));
        return page.Truncated;
    }

    private bool SkipsPinned(uint partition)
    {
        if (_pinnedAt.TryGetValue(partition, out long at) && parts.Time.GetElapsedTime(at) < PinnedPause)
            return true;
        _pinnedAt.TryRemove(partition, out _);
        return false;
    }

    private async Task CollectAsync(IReadOnlyList<GarbageRow> garbage, CancellationToken cancel)
    {
        GarbageRow[] rows = [.. garbage.Where(row => row.WhatCase == GarbageRow.WhatOneofCase.Data)];
        if (rows.Length == 0)
            return;
        HashSet<ByteString> kept = await DeleteShardsAsync(rows, cancel).ConfigureAwait(false);
        foreach (GarbageRow[] done in rows.Where(row => !kept.Contains(row.Data.ObjectHash)).Chunk(RowsOfCommand))
        {
            var collect = new CollectGarbage { Rows = { done.Select(row => new GarbageKey { Index = row.Index, Id = row.Id }) } };
            await parts.Proposer.RunAsync(new Command { CollectGarbage = collect }, cancel).ConfigureAwait(false);
            parts.Progress.CollectedGarbage(done.Length);
        }
    }

    private async Task ExpandAsync(IReadOnlyList<GarbageRow> garbage, CancellationToken cancel)
    {
        foreach (GarbageRow upload in garbage.Where(row => row.WhatCase == GarbageRow.WhatOneofCase.UploadId))
        {
            var step = new ExpandGarbage { Row = new GarbageKey { Index = upload.Index, Id = upload.Id }, Limit = PartsPerStep };
            CommandResult result;
            do
                result = await parts.Proposer.RunAsync(new Command { ExpandGarbage = step }, cancel).ConfigureAwait(false);
            while (result.PartsRemain);
        }
    }

    // All disks at once. Returns the object hashes of which some shard may still be there. A removed disk holds nothing, and a lost
    // one finds its orphans if it returns.
    private async Task<HashSet<ByteString>> DeleteShardsAsync(GarbageRow[] rows, CancellationToken cancel)
    {
        IEnumerable<Task<List<ByteString>>> disks = rows
            .SelectMany(row => row.Data.Placement.Select((storageId, shard) => (Storage: storageId, row.Data.ObjectHash, Shard: (uint)shard)))
            .GroupBy(item => item.Storage, item => (item.ObjectHash, item.Shard))
            .Where(disk => parts.ConditionOf(disk.Key) is not (StorageCondition.Removed or StorageCondition.Lost))
            .Select(disk => DeleteShardsAsync(disk.Key, [.. disk], cancel));
        return [.. (await Task.WhenAll(disks).ConfigureAwait(false)).SelectMany(kept => kept)];
    }

    private async Task<List<ByteString>> DeleteShardsAsync(uint storageId, (ByteString Hash, uint Shard)[] shards, CancellationToken cancel)
    {
        List<ByteString> kept = [];
        int asked = 0;
        try
        {
            foreach ((ByteString Hash, uint Shard)[] some in shards.Chunk(ShardsOfRequest))
            {
                ShardToDelete[] doomed = [.. some.Select(item => new ShardToDelete(new ShardKey(new ObjectHash(item.Hash.Span), item.Shard), null))];
                IReadOnlyList<DeleteOutcome> outcomes = await parts.Shards.DeleteAsync(new DeleteShardsRequest(storageId, doomed), cancel)
                    .ConfigureAwait(false);
                kept.AddRange(some.Where((_, i) => outcomes[i] == DeleteOutcome.Failed).Select(item => item.Hash));
                asked += some.Length;
            }
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            Log.GarbageKept(log, storageId, error.Message);
            kept.AddRange(shards.Skip(asked).Select(item => item.Hash));
        }

        return kept;
    }
}
