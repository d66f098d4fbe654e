using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The keys of data that several buckets share, in the state machine.</summary>
public sealed class StagedKeySpecs : IDisposable
{
    private readonly Bench _bench = new();
    private readonly BucketRow _source;

    public StagedKeySpecs()
    {
        for (uint level = 2; level < Feature.StagedKeys; level++)
            Run(new() { RaiseLevel = new() { Level = level, Origin = 7 } });
        _source = _bench.Bucket("source");
        _bench.Put(_source, "k");
    }

    private DataRow Row => _bench.Get("source", "k", data: true).Data;

    public void Dispose() => _bench.Dispose();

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

        Run(new() { ChangeCompression = new() { MarkIncompressible = Row.DataId } });
        Assert.Equal(DataCodec.CodecIncompressible, Row.Codec);
        Delete("a");
        CopyTo("c");
        Assert.DoesNotContain(Row.Keys, key => key.BucketId == others[0]);
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            new GoldenLog(GoldenLog.HashOf(_bench.Store), _bench.Log).Write(Path.Combine(folder, "staged-keys.log.gz"));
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

    private void Upgrade() => Run(new() { RaiseLevel = new() { Level = Feature.StagedKeys } });

    private DataRow NewData() => Bench.Data(_bench.NextWriteId(), _source.Id);

    private ulong CopyTo(string name)
    {
        BucketRow target = _bench.Bucket(name);
        var source = new CopySource { BucketId = _source.Id, Key = "k", Position = _bench.Get("source", "k").Version.Position };
        source.Keys.Add(new RewrappedKey { DataId = Row.DataId, Key = new() { BucketId = target.Id } });
        Run(new() { PutVersion = new() { Bucket = name, Version = new() { Key = "k" }, Source = source } });
        return target.Id;
    }

    private void Delete(string bucket)
    {
        _bench.Delete(bucket, "k");
        Run(new() { DeleteBucket = new() { Name = bucket } });
    }

    private ResultCode Stage(DataRow made, params ulong[] buckets)
    {
        var keys = new StagedKeys { ObjectHash = made.ObjectHash };
        keys.Keys.AddRange(buckets.Select(id => new WrappedKey { BucketId = id, Blob = made.ObjectHash }));
        return Execute(new() { StageKeys = new() { DataId = Row.DataId, Generation = 1, Keys = keys } });
    }

    private ResultCode Replace(DataRow made)
        => Execute(new() { ReplaceData = new() { DataId = Row.DataId, Generation = 1, Data = made } });

    private void Run(Command command) => Assert.Equal(ResultCode.ResultOk, Execute(command));

    private ResultCode Execute(Command command)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        return _bench.Execute(command).Code;
    }
}
