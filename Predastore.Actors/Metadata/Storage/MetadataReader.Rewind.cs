namespace Predastore.Actors.Metadata.Storage;

/// <content>The rows of rewind.</content>
public partial class MetadataReader
{
    /// <summary>Null if the bucket follows a default that is off, and has no history.</summary>
    internal RewindRow? Rewind(ulong bucketId) => Row(KeySchema.Rewind(bucketId), RewindRow.Parser);

    internal PastRow? Past(ReadOnlySpan<byte> key) => Row(key, PastRow.Parser);

    /// <summary>The first time mark at or after a second.</summary>
    internal TimeMark? TimeMarkFrom(long second)
        => Page([KeySchema.TimeMarkTable], KeySchema.TimeMark(second), 1) is [var (_, value)]
            ? TimeMark.Parser.ParseFrom(value)
            : null;

    internal RestoreRow? Restore(ulong id) => Row(KeySchema.Restore(id), RestoreRow.Parser);

    internal List<RestoreRow> Restores() => Rows([KeySchema.RestoreTable], RestoreRow.Parser);

    /// <summary>The restore that reads or writes a bucket now. There is at most one.</summary>
    internal RestoreRow? RunningRestore(ulong bucketId) => Counters().Rewind is { RunningRestores: > 0 }
        ? Restores().Find(row => row.State == RestoreState.Running && (row.BucketId == bucketId || row.TargetId == bucketId))
        : null;

    /// <summary>The buckets whose stored name has a prefix, also hidden ones.</summary>
    internal List<BucketRow> StoredBuckets(string prefix = "") => Rows(KeySchema.Bucket(prefix), BucketRow.Parser);
}
