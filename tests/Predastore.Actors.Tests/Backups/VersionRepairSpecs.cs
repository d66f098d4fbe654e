using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Backups;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using Predastore.Actors.Tests.Sites;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Backups;

/// <summary>An unreadable version, and a request that has its ETag but may bring the data of another object.</summary>
public sealed class VersionRepairSpecs : IDisposable
{
    private static readonly byte[] Right = [.. "the right bytes"u8], Wrong = [.. "the wrong bytes"u8];

    private readonly Bench _bench = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(Bench.Start));
    private readonly MasterKeys _masters = new(new MasterKey(SHA256.HashData(Right)));
    private readonly KeyCache _keys;
    private readonly DamagedStore _store;
    private readonly BucketRow _bucket;

    public VersionRepairSpecs()
    {
        (_keys, _store) = (new KeyCache(_masters), new DamagedStore(_bench, _time));
        _bucket = _bench.Execute(new Command { CreateBucket = new() { Name = "b", Key = _keys.NewBucketKey(1) } }).Bucket;
    }

    public void Dispose()
    {
        _keys.Dispose();
        _masters.Dispose();
        _bench.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Repair_should_take_the_same_write_and_refuse_other_bytes(bool hasMd5)
    {
        (DataRow Row, byte[] Piece) stored = Write(Right), other = Write(Wrong);
        VersionRow version = Put(stored.Row, hasMd5 ? Md5OfRight() : "opaque");

        Assert.Contains("use --to", (await RepairAsync(version, other)).Message, StringComparison.Ordinal);
        var disguised = new DataRow(stored.Row) { Keys = { other.Row.Keys } };
        disguised.Keys.RemoveAt(0);
        Assert.Equal(RestoreOutcome.Failed, (await RepairAsync(version, (disguised, other.Piece))).Outcome);
        Assert.Null(_store.Written);

        Assert.True((await RepairAsync(version, stored)).Repaired);
        Assert.Equal(Right, _store.Written);
    }

    [Fact]
    public async Task Repair_should_take_another_write_that_matches_the_etag()
    {
        VersionRow version = Put(Write(Right).Row, Md5OfRight());

        Assert.True((await RepairAsync(version, Write(Right))).Repaired);
        Assert.Equal(Right, _store.Written);
    }

    private static string Md5OfRight() => Convert.ToHexStringLower(MD5.HashData(Right));

    private (DataRow Row, byte[] Piece) Write(byte[] bytes)
    {
        DataRow row = Bench.Data(_bench.NextWriteId(), _bucket.Id, (ulong)bytes.Length, 1, 2);
        using DataKey key = DataKey.Generate();
        row.Keys[0] = _keys.Wrap(_bucket, key);
        var item = new BackupItem(row, _bucket);
        using var sealer = new FragmentSealer(key, item.Hash, row.WriteId);
        byte[] shard = new byte[item.Layout.ShardBytes], piece = new byte[item.BytesOf(0)];
        bytes.CopyTo(shard, 0);
        sealer.SealShardRun(0, 0, end: true, shard, piece);
        return (row, piece);
    }

    private VersionRow Put(DataRow data, string etag)
    {
        var put = new PutVersion { Bucket = "b", Version = new VersionRow { Key = "k", Etag = etag }, Data = data };
        return _bench.Execute(new Command { WriteId = data.WriteId, PutVersion = put }).Version;
    }

    private Task<RestoreResponse> RepairAsync(VersionRow version, (DataRow Row, byte[] Piece) saved)
    {
        ByteString cluster = _bench.Ask(new Query { GetCluster = new GetCluster() }).Cluster.ClusterId;
        var head = new RestoreHead { Bucket = _bucket, Version = version, Target = "b" };
        head.ClusterId = Convert.ToHexStringLower(cluster.Span);
        var body = new RestoreBody { Data = saved.Row };
        byte[] request = [.. RestoreStream.Frame(head), .. RestoreStream.Frame(body), .. saved.Piece];
        return new RestoreSessions(_store, _masters, _time).BeginAsync(Guid.NewGuid(), request, default)
            .WaitAsync(WaitLimit.Seconds(30));
    }

    private sealed class DamagedStore(Bench bench, TimeProvider time) : InlineStore(bench, time)
    {
        public override uint FeatureLevel => FeatureLevels.Max;

        public byte[]? Written { get; private set; }

        public override Task<bool> IsReadableAsync(BucketRow bucket, DataRow data, CancellationToken cancel)
            => Task.FromResult(Written is not null);

        // It reads no further than the size, so a check at the end of the stream would come too late.
        public override async Task<CommandResult> ReplaceDataAsync(
            BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel)
        {
            byte[] bytes = new byte[damaged.Size];
            await storedBytes.ReadExactlyAsync(bytes, cancel);
            Written = bytes;
            return new CommandResult();
        }
    }
}
