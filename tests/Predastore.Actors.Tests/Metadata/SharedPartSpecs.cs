using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Parts that share the data of an object in another bucket. All references are recounted after each command.</summary>
public sealed class SharedPartSpecs : BenchSpecs
{
    private readonly BucketRow _target;
    private readonly DataRow _data;

    public SharedPartSpecs()
    {
        _bench.RaiseTo(Feature.SharedParts);
        Run(new() { CountUsage = new() { Limit = 100 } });
        _target = _bench.Bucket("target");
        _bench.Put(_bench.Bucket("source"), "k");
        _data = _bench.Get("source", "k", data: true).Data;
    }

    private DataRow? Data => _bench.Ask(new Query { GetData = new() { DataId = _data.DataId } }).Data;

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of shared parts.</summary>
    [Fact]
    public void Data_should_live_exactly_as_long_as_a_version_or_part_refers_to_it()
    {
        (ByteString kept, ByteString aborted) = (Create(), Create());
        Share(kept, 1);
        _bench.Delete("source", "k");

        // The part that is overwritten holds the last reference.
        foreach (uint number in (uint[])[1, 2, 3])
            Assert.Equal(ResultCode.ResultOk, Share(kept, number));
        Share(aborted, 1);
        Assert.Equal((4u, 2, 100ul), (Data!.References, Data.Keys.Count, _bench.Counters().Bytes));

        Run(new() { AbortUpload = new() { Bucket = "target", Key = "k", UploadId = aborted } });
        CompletePart[] parts = [new() { Number = 1, Etag = "e" }, new() { Number = 3, Etag = "e" }];
        var complete = new CompleteUpload { Bucket = "target", Key = "k", UploadId = kept, Parts = { parts } };
        Assert.Equal(200ul, Run(new() { CompleteUpload = complete }).Version.Size);
        ExpandGarbage();
        Assert.Equal(2u, Data.References);

        _bench.Delete("target", "k");
        ExpandGarbage();
        Assert.Equal(_data.DataId, Assert.Single(_bench.Garbage()).Id);
        Assert.Equal(ResultCode.ResultConflict, Share(Create(), 1));
        _bench.WriteGoldenLog("shared-parts");
    }

    [Fact]
    public void Shared_part_should_count_in_full_for_the_quota()
    {
        Run(new() { UpdateBucket = new() { Name = "target", Quota = new() { Bytes = 150 } } });
        ByteString upload = Create();

        Assert.Equal(ResultCode.ResultOk, Share(upload, 1));
        Assert.Equal(ResultCode.ResultOk, Share(upload, 1));
        Assert.Equal(ResultCode.ResultQuotaExceeded, Share(upload, 2));
    }

    [Fact]
    public void Key_of_data_that_was_reencoded_should_be_refused()
    {
        Assert.Equal(ResultCode.ResultOk, Reencode());
        Assert.Equal(ResultCode.ResultRewritten, Share(Create(), 1));
    }

    [Fact]
    public void Reencoding_that_has_missed_the_part_should_be_refused()
    {
        Share(Create(), 1);
        Assert.Equal(ResultCode.ResultConflict, Reencode());
    }

    [Fact]
    public void Part_that_could_not_read_the_data_should_be_refused()
    {
        ByteString encrypted = Create(new InnerSeal { Kind = InnerSealKind.InnerSealKms });

        Assert.Equal(ResultCode.ResultInvalidArgument, Share(Create(), 1, put => put.Part.Size--));
        Assert.Equal(ResultCode.ResultInvalidArgument, Share(Create(), 1, put => put.Shared.Key = null));
        Assert.Equal(ResultCode.ResultInvalidArgument, Share(encrypted, 1, put => put.Part.InnerSalt = Bench.Bytes("salt")));
        Assert.Equal(_data, Data);
    }

    private ByteString Create(InnerSeal? seal = null)
        => Run(new() { CreateUpload = new() { Bucket = "target", Upload = new() { Key = "k", InnerSeal = seal } } }).UploadId;

    private ResultCode Share(ByteString upload, uint number, Action<PutPart>? change = null)
    {
        var put = new PutPart
        {
            Bucket = "target",
            Key = "k",
            UploadId = upload,
            Part = new() { Number = number, Etag = "e", Size = _data.Size },
            Shared = new() { DataId = _data.DataId, ObjectHash = _data.ObjectHash, Key = new() { BucketId = _target.Id } },
        };
        change?.Invoke(put);
        return Run(new() { WriteId = _bench.NextWriteId(), PutPart = put }).Code;
    }

    private ResultCode Reencode()
    {
        DataRow data = Bench.Data(_bench.NextWriteId(), _data.Keys[0].BucketId);
        return Run(new() { ReplaceData = new() { DataId = _data.DataId, Generation = _data.Generation, Data = data } }).Code;
    }

    private void ExpandGarbage()
    {
        foreach (GarbageRow row in _bench.Garbage())
            Run(new() { ExpandGarbage = new() { Row = new() { Index = row.Index, Id = row.Id } } });
    }

    private CommandResult Run(Command command)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        CommandResult result = _bench.Execute(command);
        RowCensus.Check(_bench.Store, $"after {command.OpCase}");
        return result;
    }
}
