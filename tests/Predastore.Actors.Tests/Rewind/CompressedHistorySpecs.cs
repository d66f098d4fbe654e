using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using static Predastore.Actors.Tests.Rewind.LeaderBench;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>Every object or part is stored in 2 MB, with a shard of 1 MB on the disk. Only the logical sizes differ.</summary>
[Trait("Tier", "Full")]
public sealed class CompressedHistorySpecs : IDisposable
{
    private const ulong StoredBytes = 2 * Megabyte;

    private readonly LeaderBench _leader = new();
    private readonly List<DataRow> _unconverted = [];

    public void Dispose() => _leader.Dispose();

    // The upload lacks 35 shards, and the margin is 5.
    [Theory]
    [InlineData(1, 10, 0, false)]
    [InlineData(10, 1, 0, false)]
    [InlineData(1, 10, 0, true)]
    [InlineData(1, 10, 2, false)]
    [InlineData(1, 10, 2, true)]
    [InlineData(1, 10, 20, false)]
    public async Task Refused_upload_should_evict_the_stored_bytes_that_it_needs(
        uint liveRatio, uint historyRatio, int parts, bool isConvertedLater)
    {
        int objects = 100 / Math.Max(1, parts);
        Fill("live", 100, liveRatio);
        BucketRow bucket = Fill("b", objects, historyRatio, parts, isConvertedLater);
        Wipe(bucket, objects);

        Assert.True(await _leader.WaitForRoomAsync(34));
        await _leader.PassAsync(40);
        Assert.Equal(objects * 60 / 100, _leader.Kept(bucket).Count);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(20, false)]
    public async Task Upload_that_exceeds_the_stored_history_should_evict_nothing(int parts, bool isConvertedLater)
    {
        int objects = 40 / Math.Max(1, parts);
        Fill("live", 100, ratio: 1);
        BucketRow bucket = Fill("b", objects, ratio: 10, parts, isConvertedLater);
        Wipe(bucket, objects);

        Assert.False(await _leader.WaitForRoomAsync(60));
        Assert.Equal(objects, _leader.Kept(bucket).Count);
        Assert.Equal((800 * Megabyte, 720 * Megabyte), (_leader.RowOf(bucket).Bytes, _leader.RowOf(bucket).SavedBytes));
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(10, 1)]
    public async Task Steady_overwrites_should_never_meet_a_full_disk(uint liveRatio, uint historyRatio)
    {
        Fill("live", 100, liveRatio);
        BucketRow bucket = _leader.Bench.Bucket("b");
        _leader.OtherFilesBytes = 600 * Megabyte;
        for (int put = 0; put < 400; put++)
        {
            await _leader.PassAsync(put % 5 == 0 ? 1 : 0);
            Assert.InRange(_leader.RoomBytes, 0, DiskBytes);
            Put(bucket, "k", Data(bucket, historyRatio, isConvertedLater: false));
        }

        Assert.InRange(_leader.Kept(bucket).Count, 180, 250);
    }

    [Fact]
    public async Task Size_limit_should_count_logical_bytes()
    {
        BucketRow bucket = Fill("b", 20, ratio: 10);
        _leader.Delete(bucket, 20);
        _leader.Run(new() { ChangeRewind = new() { LimitBytes = 310 * Megabyte } });
        await _leader.PassAsync(10);
        Assert.Equal(15, _leader.Kept(bucket).Count);
    }

    [Fact]
    public void Garbage_should_count_the_stored_bytes_of_an_upload()
    {
        BucketRow bucket = Fill("b", 1, ratio: 4, parts: 40);
        _leader.Set(bucket, keep: 0);
        _leader.Delete(bucket, 1);
        Assert.Equal(40.0 * StoredBytes, _leader.Ask(new() { MeasureGarbage = new() }).GarbageSize.UploadBytes);
    }

    // Afterwards the disk lacks one shard.
    private void Wipe(BucketRow bucket, int objects)
    {
        _leader.Delete(bucket, objects);
        foreach (DataRow old in _unconverted)
        {
            DataRow data = Data(bucket, (uint)(old.Size / StoredBytes), isConvertedLater: false);
            _leader.Run(new() { ReplaceData = new() { DataId = old.ObjectHash, Generation = 1, Data = data } });
        }

        IEnumerable<GarbageKey> keys = _leader.Bench.Garbage().Select(row => new GarbageKey { Index = row.Index, Id = row.Id });
        _leader.Run(new() { CollectGarbage = new() { Rows = { keys } } });
        _leader.OtherFilesBytes = _leader.RoomBytes + Megabyte;
    }

    private BucketRow Fill(string name, int objects, uint ratio, int parts = 0, bool isConvertedLater = false)
    {
        BucketRow bucket = _leader.Bench.Bucket(name);
        for (int key = 0; key < objects; key++)
        {
            if (parts == 0)
                Put(bucket, $"{key}", Data(bucket, ratio, isConvertedLater));
            else
                PutParts(name, $"{key}", Enumerable.Range(0, parts).Select(_ => Data(bucket, ratio, isConvertedLater)));
        }

        return bucket;
    }

    private DataRow Data(BucketRow bucket, uint ratio, bool isConvertedLater)
    {
        DataRow data = Bench.Data(_leader.Bench.NextWriteId(), bucket.Id, ratio * StoredBytes);
        if (isConvertedLater)
            _unconverted.Add(data);
        else if (ratio > 1)
            (data.Codec, data.StoredSize) = (DataCodec.CodecZstd, StoredBytes);
        return data;
    }

    private void Put(BucketRow bucket, string key, DataRow data)
        => _leader.Run(new() { PutVersion = new() { Bucket = bucket.Name, Version = new() { Key = key }, Data = data } });

    private void PutParts(string bucket, string key, IEnumerable<DataRow> parts)
    {
        _leader.HasUploads = true;
        ByteString id = _leader.Run(new() { CreateUpload = new() { Bucket = bucket, Upload = new() { Key = key } } }).UploadId;
        var complete = new CompleteUpload { Bucket = bucket, Key = key, UploadId = id };
        foreach (DataRow data in parts)
        {
            var part = new PartRow { Number = (uint)complete.Parts.Count + 1, Etag = "e" };
            _leader.Run(new() { PutPart = new() { Bucket = bucket, Key = key, UploadId = id, Part = part, Data = data } });
            complete.Parts.Add(new CompletePart { Number = part.Number, Etag = part.Etag });
        }

        _leader.Run(new() { CompleteUpload = complete });
    }
}
