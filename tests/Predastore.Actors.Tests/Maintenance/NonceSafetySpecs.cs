using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Compression;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;
using Predastore.Testing;
using Predastore.Testing.Disk;
using static Predastore.Actors.Tests.Maintenance.MaintenanceFixture;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>One data key must never encrypt two plaintexts with the same shard index and fragment number.</summary>
public sealed class NonceSafetySpecs
{
    private static readonly byte[] Body = Compressible.Mixed(1_000_000, 1);

    private readonly ConcurrentBag<(ShardKey Shard, long Offset, string Ciphertext)> _fragments = [];
    private readonly Dictionary<ObjectHash, string> _keys = [];
    private int _compressions;

    [Fact]
    public async Task Maintenance_should_reuse_no_nonce_although_the_output_of_the_compressor_varies()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 5, inRing: 3) { Compressor = CompressDifferently };
        fixture.Stores.Written = Record;
        fixture.RaiseLevel();

        // The upload is repeated with fewer shards, and later re-encoded.
        fixture.Stores.Full[3] = true;
        var bucket = new BucketRow(fixture.Bucket) { Compression = BucketCompression.CompressionOn };
        await using IStagedObject staged = await fixture.Store.StageAsync(bucket, new MemoryStream(Body), Body.Length, default);
        await fixture.Store.PutAsync(staged, new PutVersion { Bucket = bucket.Name, Version = new() { Key = "key" } }, default);
        (DataRow narrow, int compressions) = (NoteKey(fixture), _compressions);
        fixture.Stores.Full.Clear();
        DataRow row = await SettleAsync(fixture);
        Assert.Equal((1u, 2u, narrow.StoredSize), (narrow.DataShards, row.DataShards, row.StoredSize));

        // A scrub, a new disk, and a drain.
        fixture.Stores.Flip(1, KeyOf(row, (uint)row.Placement.IndexOf(1)), 40);
        Assert.Equal((1ul, 0ul), (await ScrubAsync(fixture, 1), await ScrubAsync(fixture, 2)));
        await SettleAsync(fixture);
        fixture.Insert(2);
        await SettleAsync(fixture);
        fixture.SetRing(2, 3, 4, 5);
        row = await SettleAsync(fixture);
        Assert.DoesNotContain(1u, row.Placement);
        Assert.Equal(compressions, _compressions);

        // A repair from a backup or a replica compresses again.
        await ((ObjectStore)fixture.Store).ReplaceDataAsync(bucket, row, new MemoryStream(Body), default);
        Assert.NotEqual(row.StoredSize, (await SettleAsync(fixture)).StoredSize);

        // The first attempt of the upload reached two disks, with a key that was never stored.
        _keys.Add(Assert.Single(_fragments.Select(one => one.Shard.ObjectHash).Except(_keys.Keys)), "first attempt");
        var byNonce = _fragments.ToLookup(one => (_keys[one.Shard.ObjectHash], one.Shard.ShardIndex, one.Offset));
        Assert.Contains(byNonce, writes => writes.Count() > 1);
        Assert.All(byNonce, writes => Assert.Single(writes.DistinctBy(one => one.Ciphertext)));
    }

    [Fact]
    public async Task Backup_should_compute_no_shard_from_a_false_geometry()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        DataRow row = await fixture.PutAsync("key", 262_144);
        row.Missing.Add(0);
        Assert.Single(await ReadAsync(row));

        // With K = 1, shard 1 would pass for a copy of shard 0.
        var forged = new DataRow(row) { DataShards = 1, ParityShards = 2, Size = row.Size / 2 };
        Assert.Contains("does not match", (await Assert.ThrowsAsync<StoreException>(() => ReadAsync(forged))).Message);

        async Task<Dictionary<int, ShardRun>> ReadAsync(DataRow given)
        {
            DataKey key = fixture.Keys.Unwrap(fixture.Bucket, row.Keys);
            using var reader = new DataReader(fixture.Stores, given, key, new(), _ => { });
            reader.DistrustsRow = true;
            return await reader.ReadShardsAsync(new Dictionary<int, IndexRange> { [0] = new(0, 1) }, default);
        }
    }

    private static async Task<ulong> ScrubAsync(MaintenanceFixture fixture, uint id)
    {
        var disk = new MemoryDisk();
        disk.CreateDirectory("/scrub");
        var scrub = new ScrubWork(fixture.Parts, id, fixture.Stores[id], new(disk, "/scrub", "cursor"), NullLogger.Instance);
        scrub.BeginNow();
        do
            await fixture.StepAsync(scrub);
        while (scrub.State.Running);
        return scrub.State.LastFaults;
    }

    private async Task<DataRow> SettleAsync(MaintenanceFixture fixture)
    {
        await fixture.CollectAsync();
        await fixture.CollectAsync();
        CensusResult census = await new Census(1, fixture.Metadata, fixture.Stores, fixture.Refresh(), 0).RunAsync(default);
        Assert.Equal((true, 3, 0ul), (census.Exact, census.Present, fixture.HealBacklog()));
        Assert.Equal(Body, await fixture.ReadAsync("key"));
        return NoteKey(fixture);
    }

    // A key is known by what it makes of a fixed plaintext.
    private DataRow NoteKey(MaintenanceFixture fixture)
    {
        DataRow row = fixture.Row("key");
        Assert.True(row.IsCompressed);
        using DataKey key = fixture.Keys.Unwrap(fixture.Bucket, row.Keys);
        _keys[new ObjectHash(row.ObjectHash.Span)] = Convert.ToHexString(InlineSealer.Seal(key, default, 0, new byte[16]));
        return row;
    }

    private void Record(PutShardRequest put, long offset, ReadOnlyMemory<byte> bytes)
    {
        foreach ((int at, byte[] fragment) in bytes.ToArray().Chunk(FragmentLayout.FragmentBytesMax).Index())
        {
            string ciphertext = Convert.ToBase64String(fragment.AsSpan(FragmentLayout.HeaderBytes));
            _fragments.Add((put.Key, offset + FragmentLayout.OffsetOf(at), ciphertext));
        }
    }

    private int CompressDifferently(ReadOnlySpan<byte> logical, Span<byte> frame)
        => Zstd.CompressPortably(logical, frame, -Interlocked.Increment(ref _compressions));
}
