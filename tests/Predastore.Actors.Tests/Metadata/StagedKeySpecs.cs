using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The keys of data that several buckets share, in the state machine.</summary>
public sealed class StagedKeySpecs : BenchSpecs
{
    private readonly BucketRow _source;

    public StagedKeySpecs()
    {
        _bench.RaiseTo(Feature.StagedKeys - 1);
        _source = _bench.Bucket("source");
        _bench.Put(_source, "k");
    }

    private DataRow Row => _bench.Get("source", "k", data: true).Data;

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of staged keys.</summary>
    [Fact]
    public void Replacement_should_take_only_the_keys_that_were_staged_for_its_own_shards()
    {
        Upgrade();
        ulong[] others = [CopyTo("a"), CopyTo("b")];
        (DataRow first, DataRow second) = (NewData(), NewData());
        Assert.Equal(ResultCode.ResultOk, Stage(first, others));

        // Another writer takes over, and the first one must start again.
        Assert.Equal(ResultCode.ResultOk, Stage(second, others[0], others[0], 999));
        Assert.Equal([others[0]], Row.Staged.Keys.Select(key => key.BucketId));
        Assert.Equal(ResultCode.ResultConflict, Replace(second));

        Stage(second, others[1]);
        second.Staged = new StagedKeys { ObjectHash = first.ObjectHash };
        Assert.Equal((ResultCode.ResultConflict, ResultCode.ResultOk), (Replace(first), Replace(second)));
        Assert.Equal([_source.Id, .. others], Row.Keys.Select(key => key.BucketId));
        Assert.All(Row.Keys.Skip(1), key => Assert.Equal(second.ObjectHash, key.Blob));
        Assert.Equal((null, null), (Row.Staged, Assert.Single(_bench.Garbage()).Data.Staged));
        Assert.Equal(ResultCode.ResultConflict, Stage(first, others));

        _bench.Must(new() { ChangeCompression = new() { MarkIncompressible = Row.DataId } });
        Assert.Equal(DataCodec.CodecIncompressible, Row.Codec);
        Delete("a");
        CopyTo("c");
        Assert.DoesNotContain(Row.Keys, key => key.BucketId == others[0]);
        _bench.WriteGoldenLog("staged-keys");
    }

    [Theory]
    [InlineData(false, 221, 221)]
    [InlineData(true, 21, 40)]
    public void Copies_should_drop_the_keys_of_deleted_buckets_after_the_upgrade(bool isUpgraded, int keysMin, int keysMax)
    {
        if (isUpgraded)
            Upgrade();
        ulong[] lasting = [.. Enumerable.Range(0, 20).Select(number => CopyTo($"lasting-{number}"))];
        for (int round = 0; round < 200; round++)
        {
            CopyTo("brief");
            Delete("brief");
        }

        Assert.InRange(Row.Keys.Count, keysMin, keysMax);
        Assert.Empty(lasting.Append(_source.Id).Except(Row.Keys.Select(key => key.BucketId)));
    }

    private void Upgrade() => _bench.Must(new() { RaiseLevel = new() { Level = Feature.StagedKeys } });

    private DataRow NewData() => Bench.Data(_bench.NextWriteId(), _source.Id);

    private ulong CopyTo(string name)
    {
        BucketRow target = _bench.Bucket(name);
        var source = new CopySource { BucketId = _source.Id, Key = "k", Position = _bench.Get("source", "k").Version.Position };
        source.Keys.Add(new RewrappedKey { DataId = Row.DataId, Key = new() { BucketId = target.Id } });
        _bench.Must(new() { PutVersion = new() { Bucket = name, Version = new() { Key = "k" }, Source = source } });
        return target.Id;
    }

    private void Delete(string bucket)
    {
        _bench.Delete(bucket, "k");
        _bench.Must(new() { DeleteBucket = new() { Name = bucket } });
    }

    private ResultCode Stage(DataRow made, params ulong[] buckets)
    {
        var keys = new StagedKeys { ObjectHash = made.ObjectHash };
        keys.Keys.AddRange(buckets.Select(id => new WrappedKey { BucketId = id, Blob = made.ObjectHash }));
        return _bench.Propose(new() { StageKeys = new() { DataId = Row.DataId, Generation = 1, Keys = keys } }).Code;
    }

    private ResultCode Replace(DataRow made)
        => _bench.Propose(new() { ReplaceData = new() { DataId = Row.DataId, Generation = 1, Data = made } }).Code;
}
