using System.Diagnostics;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Stores;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Compares the shards on all disks with the data rows, in both directions: it looks up every shard that a row names on its disk, and asks the
/// metadata group about every shard on every disk. It holds one page of each in memory. With <paramref name="from"/> it counts from that
/// partition on, and stops after the first one that makes the count long.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="metadata">Way to the metadata group.</param>
/// <param name="shards">Shards wherever they are.</param>
/// <param name="cluster">Ring and storage ids.</param>
internal sealed class Census(uint node, IMetadata metadata, IShardAccess shards, ClusterView cluster, uint? from = null)
{
    /// <summary>Problems told in words; the numbers count all of them.</summary>
    public const int ProblemsMax = 50;

    public const uint Partitions = 64;

    private const uint PageRows = 500;

    private readonly List<string> _problems = [];
    private readonly HashSet<string> _badHashes = [];
    private readonly HashSet<uint> _silent = [];
    private readonly HashSet<ulong> _buckets = [];
    private uint _next;
    private long _rows, _named, _present, _missing, _wrong, _unreachable, _narrow, _crowded, _lost, _givenUp;
    private Dictionary<ByteString, HealRow> _heals = [];

    /// <summary>A count that may stop does so once it has this many rows.</summary>
    public long RowsOfStep { get; init; } = 10_000;

    /// <summary>The first partition that is left out.</summary>
    public uint Until { get; init; } = Partitions;

    /// <summary>The disks that a check lists.</summary>
    public static IEnumerable<uint> StoragesOf(ClusterView cluster) => cluster.Ring.Members.Select(member => member.StorageId)
        .Concat(cluster.Storages.Values.Where(disk => disk.State != StorageState.StorageRemoved).Select(disk => disk.Id))
        .Distinct().Order();

    /// <summary>Counts.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task<CensusResult> RunAsync(CancellationToken cancel)
    {
        long started = Stopwatch.GetTimestamp();
        for (_next = from ?? 0; _next < Until && (from is null || _rows < RowsOfStep); _next++)
            await WalkRowsAsync(_next, cancel).ConfigureAwait(false);
        List<CensusOfDisk> disks = [];
        foreach (uint storageId in StoragesOf(cluster))
            disks.Add(await ListDiskAsync(storageId, cancel).ConfigureAwait(false));
        QueryResult backlog = await QueryAsync(new Query { GetCluster = new GetCluster { RingHistory = 1 } }, cancel).ConfigureAwait(false);
        if (_crowded > 0)
            Tell("Some objects have too many shards on one host or in one zone. "
                + "The cluster rebalances them when all hosts are online.");
        return new CensusResult
        {
            AnsweredBy = node,
            From = from ?? 0,
            Next = _next < Partitions ? _next : null,
            Seconds = Math.Round(Stopwatch.GetElapsedTime(started).TotalSeconds, 3),
            Rows = _rows,
            Named = _named,
            Present = _present,
            Missing = _missing,
            Wrong = _wrong,
            Unreachable = _unreachable,
            Narrow = _narrow,
            Crowded = _crowded,
            HealBacklog = (long)backlog.HealBacklog,
            GarbageBacklog = (long)backlog.GarbageBacklog,
            Disks = disks,
            Lost = _lost,
            GivenUp = _givenUp,
            Hashes = [.. _badHashes],
            Problems = _problems,
        };
    }

    private async Task WalkRowsAsync(uint partition, CancellationToken cancel)
    {
        var rows = new Query { WalkData = new WalkData { Partition = partition, Limit = PageRows } };
        var heals = new Query { WalkHeals = new WalkHeals { Partition = partition, Limit = PageRows } };
        await foreach (QueryResult page in rows.PagesAsync(next => QueryAsync(next, cancel)).ConfigureAwait(false))
        {
            // Each heal row has a data row, so a page of the same length covers those of this page.
            _heals = page.DataRows.Count == 0 ? []
                : (await QueryAsync(heals, cancel).ConfigureAwait(false)).Heals.ToDictionary(heal => heal.DataId);
            heals.WalkHeals.After = page.NextCursor;
            _rows += page.DataRows.Count;
            _lost += page.DataRows.Count(row => _heals.GetValueOrDefault(row.DataId) is { IsLost: true, GivenUp: false });
            DataRow[] expected = [.. page.DataRows.Where(row => _heals.GetValueOrDefault(row.DataId) is not { GivenUp: true })];
            _givenUp += page.DataRows.Count - expected.Length;
            _narrow += expected.Count(row => !row.Copies && row.Placement.Count < cluster.Geometry.Total);
            _crowded += expected.Count(row => cluster.Spread.IsCrowded(row.Placement));
            var named = expected
                .SelectMany(row => row.Placement.Select((storageId, shard) => (Storage: storageId, Row: row, Shard: shard)));
            foreach (var disk in named.GroupBy(item => item.Storage))
                foreach (var batch in disk.Chunk(ProtocolLimits.BatchMax))
                    await LookUpAsync(disk.Key, [.. batch.Select(item => (item.Row, item.Shard))], cancel).ConfigureAwait(false);
        }
    }

    private async Task LookUpAsync(uint storageId, (DataRow Row, int Shard)[] wanted, CancellationToken cancel)
    {
        _named += wanted.Length;
        try
        {
            // Wait only once for a silent disk, not again with every page.
            if (_silent.Contains(storageId))
                throw new ShardException(ShardError.Unavailable, "it did not respond in time");
            IReadOnlyList<ShardRow?> found = await shards.StatAsync(
                new StatShardsRequest(storageId, [.. wanted.Select(item => KeyOf(item.Row, item.Shard))]), cancel).ConfigureAwait(false);
            for (int i = 0; i < wanted.Length; i++)
            {
                if (found[i] is null && !await HasBucketAsync(wanted[i].Row, cancel).ConfigureAwait(false))
                    _named--;
                else
                    Judge(storageId, wanted[i].Row, wanted[i].Shard, found[i]);
            }
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            _unreachable += wanted.Length;
            if (_silent.Add(storageId))
                Tell($"Disk {storageId} does not respond: {error.Message}");
        }
    }

    // The parts of a deleted bucket keep their data rows until they are collected, and a backup has none of their shards.
    private async Task<bool> HasBucketAsync(DataRow row, CancellationToken cancel)
    {
        if (row.Keys.Any(key => _buckets.Contains(key.BucketId)))
            return true;
        BucketRow? bucket = await MaintenanceParts.BucketAsync(row, query => QueryAsync(query, cancel)).ConfigureAwait(false);
        if (bucket is not null)
            _buckets.Add(bucket.Id);
        return bucket is not null;
    }

    private void Judge(uint storageId, DataRow row, int shard, ShardRow? found)
    {
        if (found is not { } there)
        {
            _missing++;
            Tell(row, $"Shard {shard} of {Name(row)} is missing on disk "
                + $"{storageId}{(row.Missing.Contains((uint)shard) ? ", as its metadata record says" : "")}.");
            return;
        }

        StripeLayout layout = row.Layout;
        bool right = there.K == row.DataShards && there.M == row.ParityShards
            && there.Length == FragmentLayout.SealedBytes(layout.ShardBytes)
            && there.Digest == Digests.ToNumber(row.Digests[shard].Span);

        // The index of a disk does not know what a scrub or a read has found in the shard.
        if (right && !row.Missing.Contains((uint)shard)
            && _heals.GetValueOrDefault(row.DataId)?.Shards.Contains((uint)shard) == true)
        {
            _wrong++;
            Tell(row, $"Shard {shard} of {Name(row)} on disk {storageId} could not be read, and is not healed.");
            return;
        }

        if (right)
        {
            _present++;
            return;
        }

        _wrong++;
        Tell(row, $"Shard {shard} of {Name(row)} on disk {storageId} differs from its metadata record: "
            + $"it has {there.Length} bytes of RS({there.K},{there.M}).");
    }

    private async Task<CensusOfDisk> ListDiskAsync(uint storageId, CancellationToken cancel)
    {
        var count = new DiskCount();
        ReadOnlyMemory<byte> cursor = ReadOnlyMemory<byte>.Empty;
        string? failed = null;
        try
        {
            do
            {
                ShardPage page = await shards.ListAsync(
                    new ListShardsRequest(storageId, First, Last, cursor, (int)PageRows), cancel).ConfigureAwait(false);
                cursor = page.Next;
                if (page.Rows.Count > 0)
                    await CountAsync(storageId, page.Rows, count, cancel).ConfigureAwait(false);
            }
            while (!cursor.IsEmpty);
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            failed = error.Message;
        }

        return new CensusOfDisk(
            storageId, count.Listed, count.Named, count.Duplicates, count.Undecided, count.Garbage, count.Orphans, failed);
    }

    private async Task CountAsync(uint storageId, IReadOnlyList<ShardRow> rows, DiskCount count, CancellationToken cancel)
    {
        var check = new CheckExtents { StorageId = storageId };
        check.Extents.AddRange(rows.Select(row => new ExtentName
        {
            ObjectHash = ByteString.CopyFrom(row.Key.ObjectHash.ToArray()), Shard = row.Key.ShardIndex, WriteId = row.WriteId,
        }));
        QueryResult answer = await QueryAsync(new Query { CheckExtents = check }, cancel).ConfigureAwait(false);
        if (answer.Extents.Count != rows.Count)
            throw new StoreException(StoreFailure.Unavailable,
                "The node that responded runs a version without the consistency check.");
        for (int i = 0; i < rows.Count; i++)
        {
            count.Listed++;
            switch (answer.Extents[i])
            {
                // The listing is ordered by shard, its attempts follow each other.
                case ExtentState.ExtentNamed when count.Last == rows[i].Key:
                    count.Duplicates++;
                    Tell($"Disk {storageId} has several copies of shard {rows[i].Key.ShardIndex} of {rows[i].Key.ObjectHash}.");
                    break;
                case ExtentState.ExtentNamed:
                    count.Named++;
                    break;
                case ExtentState.ExtentUndecided:
                    count.Undecided++;
                    break;
                case ExtentState.ExtentGarbage:
                    count.Garbage++;
                    break;
                default:
                    count.Orphans++;
                    Tell($"Disk {storageId} has an orphan: "
                        + $"shard {rows[i].Key.ShardIndex} of {rows[i].Key.ObjectHash}, write id {rows[i].WriteId:x16}.");
                    break;
            }

            count.Last = rows[i].Key;
        }
    }

    private void Tell(DataRow row, string problem)
    {
        if (_problems.Count < ProblemsMax)
            _badHashes.Add(Name(row));
        Tell(problem);
    }

    private void Tell(string problem)
    {
        if (_problems.Count < ProblemsMax)
            _problems.Add(problem);
    }

    private Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
        => metadata.QueryAsync(query, MaintenanceParts.QueryTimeout, cancel);

    private ObjectHash First => Bound((byte)((from ?? 0) << 2), 0);

    private ObjectHash Last => Bound((byte)((_next << 2) - 1), 0xFF);

    private static ObjectHash Bound(byte first, byte rest) => new([first, .. Enumerable.Repeat(rest, ObjectHash.SizeBytes - 1)]);

    private static ShardKey KeyOf(DataRow row, int shard) => new(new ObjectHash(row.ObjectHash.Span), (uint)shard);

    private static string Name(DataRow row) => Convert.ToHexStringLower(row.ObjectHash.Span);

    private sealed class DiskCount
    {
        public long Listed, Named, Duplicates, Undecided, Garbage, Orphans;
        public ShardKey? Last;
    }
}
