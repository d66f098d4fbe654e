using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;

namespace Predastore.Actors.Tests.Metadata;

public sealed class CompressionCommandSpecs : BenchSpecs
{
    private readonly BucketRow _bucket;

    public CompressionCommandSpecs() => _bucket = _bench.Bucket();

    private Conversion Conversion => _bench.Counters().Conversion;

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of compression.</summary>
    [Fact]
    public void Conversion_should_replace_only_what_the_settings_allow_and_end_with_its_last_partition()
    {
        for (uint level = 2; level <= Feature.Rewind; level++)
            _bench.Must(
                new() { RaiseLevel = new() { Level = level, Origin = 7, RewindSeconds = level == Feature.Rewind ? 3600u : 0 } });
        DataRow text = Put("text"), kms = Put("kms", "key"), inHistory = Put("deleted", "key");
        _bench.Delete("b", "deleted");
        _bench.Must(new() { RaiseLevel = new() { Level = Feature.Compression, Compresses = true } });
        for (int step = 0; step < 3; step++)
            Change(new() { MarkKms = 1 });
        Assert.True(_bench.Counters() is { Compresses: true, HasAllKmsMarks: true });

        // Each of these ends a conversion.
        Action[] stops =
        [
            () => Change(new() { Cancel = true }), () => Change(new() { Default = false }),
            () => Set(BucketCompression.CompressionOn),
        ];
        foreach (Action stop in stops)
        {
            Change(new() { Convert = "" });
            stop();
            Assert.True(Conversion.Cancelled);
            Replace(text, ResultCode.ResultConflict);
        }

        Set(BucketCompression.CompressionOff);
        Change(new() { Default = true });
        Change(new() { Convert = "" });
        Replace(text, ResultCode.ResultConflict);
        Change(new() { Convert = "b" }, ResultCode.ResultInvalidState);
        Set(BucketCompression.CompressionDefault);
        ulong earlier = Conversion.Id;
        Change(new() { Convert = "b" });
        DataRow zip = Put("zip", codec: DataCodec.CodecIncompressible);
        foreach (DataRow exempt in (DataRow[])[kms, inHistory, Put("new-kms", "key"), zip])
            Replace(exempt, ResultCode.ResultConflict);
        Replace(text, ResultCode.ResultOk);

        Change(new() { Progress = new() { Id = earlier, Partition = 63, Percent = 100 } }, ResultCode.ResultConflict);
        Change(new() { Progress = new() { Id = Conversion.Id, Partition = 63, Percent = 99, Failed = 1 } });
        for (uint partition = 0; partition < 64; partition++)
            Change(new() { Progress = new() { Id = Conversion.Id, Partition = partition, Percent = 100 } });
        Assert.True(Conversion is { IsRunning: false, Cancelled: false, Rows: 1, BytesBefore: 100, BytesAfter: 30 });
        Change(new() { Cancel = true }, ResultCode.ResultInvalidState);
        _bench.WriteGoldenLog("compression");
    }

    [Fact]
    public void Bucket_setting_should_reach_a_standby_of_any_level()
    {
        var setting = Setting.Of(new BucketRow(_bucket) { Compression = BucketCompression.CompressionOff }, new BucketLinks());
        Assert.Equal((BucketCompression.CompressionOff, Feature.Sites), (setting.Bucket.Compression, setting.Level));
    }

    private DataRow Put(string key, string kmsKey = "", DataCodec codec = DataCodec.CodecUntried)
    {
        Command put = _bench.PutCommand(_bucket, key);
        (put.PutVersion.Version.OldKmsKey, put.PutVersion.Data.Codec) = (kmsKey, codec);
        _bench.Must(put);
        return _bench.Get("b", key, data: true).Data;
    }

    private void Replace(DataRow old, ResultCode expected)
    {
        var data = new DataRow(Bench.Data(_bench.NextWriteId(), _bucket.Id)) { Codec = DataCodec.CodecZstd, StoredSize = 30 };
        var replace = new ReplaceData { DataId = old.DataId, Generation = 1, Data = data, Conversion = Conversion.Id };
        _bench.Must(new() { ReplaceData = replace }, expected);
    }

    private void Set(BucketCompression mode) => _bench.Must(new() { UpdateBucket = new() { Name = "b", Compression = mode } });

    private void Change(ChangeCompression change, ResultCode expected = ResultCode.ResultOk)
        => _bench.Must(new() { ChangeCompression = change }, expected);
}
