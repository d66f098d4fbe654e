using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Rewind;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A history at feature level 5, in which data can be lost.</summary>
public abstract class LossBench : RestoreBench
{
    private protected DataRow DataOf(string bucket, string key) => Bench.Get(bucket, key, data: true).Data;

    private protected LossVerdict Verdict(DataRow data, uint[]? bad = null)
        => new() { DataId = data.DataId, Generation = data.Generation, ReadIndex = Bench.Index, BadShards = { bad ?? [0, 1] } };

    private protected void Lose(params DataRow[] rows)
        => Array.ForEach(rows, row => Run(new() { ChangeLoss = new() { Verdict = Verdict(row) } }));

    private protected CommandResult Copy(BucketRow bucket, string from, string to, ResultCode expected = ResultCode.ResultOk)
    {
        Position position = Bench.Get(bucket.Name, from).Version.Position;
        var source = new CopySource { BucketId = bucket.Id, Key = from, Position = position };
        return Run(
            new() { PutVersion = new() { Bucket = bucket.Name, Version = new() { Key = to }, Source = source } }, expected);
    }

    // Returns the data of its two parts.
    private protected DataRow[] Upload(BucketRow bucket, string key, bool completes)
    {
        (Command complete, DataRow[] data) = UploadParts(bucket, key);
        if (completes)
            Run(complete);
        return data;
    }

    private protected (Command Complete, DataRow[] Data) UploadParts(BucketRow bucket, string key)
    {
        ByteString id = Run(new() { CreateUpload = new() { Bucket = bucket.Name, Upload = new() { Key = key } } }).UploadId;
        var complete = new CompleteUpload { Bucket = bucket.Name, Key = key, UploadId = id, PartBytesMin = 1 };
        List<DataRow> data = [];
        for (uint number = 1; number <= 2; number++)
        {
            DataRow row = Bench.Data(Bench.NextWriteId(), bucket.Id);
            var part = new PartRow { Number = number, Etag = new string('a', 32) };
            Run(new() { PutPart = new() { Bucket = bucket.Name, Key = key, UploadId = id, Part = part, Data = row } });
            complete.Parts.Add(new CompletePart { Number = number, Etag = part.Etag });
            data.Add(Bench.Ask(new() { GetData = new() { DataId = row.ObjectHash } }).Data);
        }

        return (new() { CompleteUpload = complete }, [.. data]);
    }
}
