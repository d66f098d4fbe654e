using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>An upload writes its shards, a disk is replaced and filled, and only then the upload commits.</summary>
public sealed class ReplacedDiskSpecs : IDisposable
{
    private readonly Bench _bench = new();
    private readonly BucketRow _bucket;

    public ReplacedDiskSpecs()
    {
        _bench.RaiseTo(Feature.SeenRenewals);
        _bucket = _bench.Bucket();
    }

    public void Dispose() => _bench.Dispose();

    /// <summary>With <c>GOLDEN_LOGS</c> it writes a golden log.</summary>
    [Fact]
    public void Shard_on_the_former_disk_should_be_queued_for_healing()
    {
        ulong before = _bench.Index, renewed = Replace(2);

        _bench.Must(Put("late", before));
        _bench.Must(Put("new", renewed));

        DataRow late = _bench.Get("b", "late", data: true).Data;
        HealRow heal = Assert.Single(Heals());
        Assert.Equal((late.DataId, 1U, false), (heal.DataId, Assert.Single(heal.Shards), late.HasRenewedSeen));
        _bench.WriteGoldenLog("replaced-disk");
    }

    [Fact]
    public void Upload_with_too_few_other_shards_should_not_be_acknowledged()
    {
        Command put = Put("late", _bench.Index);
        put.PutVersion.Data.Missing.Add(0);
        Replace(2);

        _bench.Must(put, ResultCode.ResultStalePlacement);

        Assert.Equal(ResultCode.ResultNoSuchKey, _bench.Get("b", "late").Code);
    }

    private Command Put(string key, ulong seen)
    {
        Command put = _bench.PutCommand(_bucket, key);
        put.PutVersion.Data.RenewedSeen = seen;
        return put;
    }

    private ulong Replace(uint disk)
    {
        Command register = Bench.Register(disk, "a new disk", empty: true);
        register.RegisterStorage.LevelMax = FeatureLevels.Max;
        ulong renewed = _bench.Must(register).Storage.Renewed;
        for (uint partition = 0; partition < KeySchema.Partitions; partition++)
            _bench.Must(new() { HealedPartition = new() { StorageId = disk, Renewed = renewed, Partition = partition } });
        return renewed;
    }

    private IEnumerable<HealRow> Heals() => Enumerable.Range(0, (int)KeySchema.Partitions)
        .SelectMany(partition => _bench.Ask(new() { WalkHeals = new() { Partition = (uint)partition, Limit = 10 } }).Heals);
}
