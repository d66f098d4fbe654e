using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using Step = Predastore.Actors.Metadata.ChangeCompression.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// The store's compression default, and the conversion of existing data. Invariants: a conversion replaces a row only while it
/// runs and the settings allow that, and it is done only if every partition was scanned completely under the same settings.
/// </summary>
internal static class CompressionCommands
{
    public static CommandResult Apply(ApplyContext context, ChangeCompression change)
    {
        Counters counters = context.Rows.Counters();
        switch (change.StepCase)
        {
            case Step.Default:
                bool followsDefault = context.Rows.Bucket(counters.Conversion?.BucketId ?? 0)
                    is null or { Compression: BucketCompression.CompressionDefault };
                if (change.Default != counters.Compresses && followsDefault)
                    End(counters.Conversion, cancelled: true);
                counters.Compresses = change.Default;
                return Ok();
            case Step.Convert:
                return Start(context, change.Convert);
            case Step.Cancel:
                return End(counters.Conversion, cancelled: true) ? Ok() : InvalidState("No conversion is running.");
            case Step.Progress:
                return Record(counters.Conversion, change.Progress);
            case Step.MarkKms:
                KmsDataMarks.Scan(context.Rows, change.MarkKms);
                return Ok();
            case Step.MarkIncompressible:
                if (context.Rows.Data(change.MarkIncompressible) is { Codec: DataCodec.CodecUntried } data)
                    context.Rows.PutData(new DataRow(data) { Codec = DataCodec.CodecIncompressible });
                return Ok();
            default:
                return Refuse(ResultCode.ResultInvalidArgument, "The change of compression names no step.");
        }
    }

    /// <summary>Gives a bucket a mode, and cancels a conversion that was started for the opposite setting.</summary>
    public static void SetMode(Counters counters, BucketRow bucket, BucketCompression mode)
    {
        bool before = bucket.Compresses(counters);
        bucket.Compression = mode;
        if (counters.Conversion is { } conversion && (conversion.BucketId == 0 || conversion.BucketId == bucket.Id)
            && bucket.Compresses(counters) != before)
            End(conversion, cancelled: true);
    }

    /// <summary>Counts a replacement that has passed all other checks, or refuses it: its worker may have an old view.</summary>
    public static CommandResult? Admit(MetadataWriter rows, ReplaceData replace, DataRow old)
    {
        Counters counters = rows.Counters();
        if (counters.Conversion is not { IsRunning: true } conversion || conversion.Id != replace.Conversion
            || !counters.HasAllKmsMarks || !conversion.Covers(old)
            || !conversion.IsAllowedBy(old.Keys.Select(key => rows.Bucket(key.BucketId)).OfType<BucketRow>(), counters))
            return Refuse(ResultCode.ResultConflict, "the conversion has ended, or no longer covers this data");
        conversion.Rows++;
        conversion.BytesBefore += old.StoredBytes;
        conversion.BytesAfter += replace.Data.StoredBytes;
        return null;
    }

    private static CommandResult Start(ApplyContext context, string name)
    {
        Counters counters = context.Rows.Counters();
        BucketRow? bucket = name.Length == 0 ? null : context.FindBucket(name, 0);
        if (bucket is null && name.Length > 0)
            return Refuse(ResultCode.ResultNoSuchBucket);
        var conversion = Conversion.Of(bucket, counters);
        if (counters.Conversion is { IsRunning: true } running)
        {
            return running.BucketId == conversion.BucketId
                ? Ok()
                : InvalidState("Another conversion is running. Wait for it, or run 's3d admin compression cancel'.");
        }

        (conversion.Id, conversion.StartedMs) = (context.Index, context.TimeMs);
        conversion.Percents.AddRange(new uint[KeySchema.Partitions]);
        conversion.Failed.AddRange(new uint[KeySchema.Partitions]);
        counters.Conversion = conversion;
        KmsDataMarks.Scan(context.Rows, KmsDataMarks.StepRowsMax);
        return Ok();
    }

    private static CommandResult Record(Conversion? conversion, ConversionProgress progress)
    {
        if (progress is { Partition: >= KeySchema.Partitions } or { Percent: > Conversion.Complete })
            return Refuse(ResultCode.ResultInvalidArgument, "partition or percentage");
        int partition = (int)progress.Partition;
        if (conversion is not { IsRunning: true } || conversion.Id != progress.Id
            || conversion.Percents[partition] == Conversion.Complete)
            return Refuse(ResultCode.ResultConflict);
        (conversion.Percents[partition], conversion.Failed[partition]) = (progress.Percent, progress.Failed);
        if (conversion.Percents.All(percent => percent == Conversion.Complete))
            End(conversion, cancelled: false);
        return Ok();
    }

    private static bool End(Conversion? conversion, bool cancelled)
    {
        if (conversion is not { IsRunning: true })
            return false;
        conversion.Cancelled = cancelled;
        conversion.Percents.Clear();
        conversion.Failed.Clear();
        return true;
    }
}
