using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <content>The rows of rewind.</content>
public partial class MetadataReader
{
    private static readonly MessageParser<BriefData> BriefDataParser = BriefData.Parser.WithDiscardUnknownFields(true);

    /// <summary>Null if the bucket follows a default that is off, and has no history.</summary>
    internal RewindRow? Rewind(ulong bucketId) => Row(KeySchema.Rewind(bucketId), RewindRow.Parser);

    internal PastRow? Past(ReadOnlySpan<byte> key) => Row(key, PastRow.Parser);

    /// <summary>True if a history row is the oldest of its object key, or directly follows the row with the given key.</summary>
    internal bool IsNextOfKey(PastRow row, byte[]? previous)
        => Page(KeySchema.PastOf(row.Version.BucketId, row.Version.Key), [.. previous ?? [], 0], 1) is [var (key, _)]
            && key.AsSpan().SequenceEqual(KeySchema.Past(row));

    internal HeldRow? Held(ByteString contentId) => Row(KeySchema.Held(contentId), HeldRow.Parser);

    /// <summary>The keys of the history rows that share some data, newest first.</summary>
    internal List<byte[]> Holders(ByteString contentId, HeldRow held, int limit) => held.Only.IsEmpty
        ? Page(KeySchema.Held(contentId), [.. KeySchema.Held(contentId), 0], limit).ConvertAll(row => row.Value)
        : [held.Only.ToByteArray()];

    /// <param name="contentId">Of a data row or an upload.</param>
    internal uint ReferencesTo(ByteString contentId)
        => Row(KeySchema.Data(contentId.Span), BriefDataParser)?.References ?? Upload(contentId)?.References ?? 0;

    /// <summary>The size of a version if it has shards, and nothing else refers to them.</summary>
    internal long UnsharedBytes(VersionRow row)
        => !row.ContentId.IsEmpty && ReferencesTo(row.ContentId) == 1 ? (long)row.Size : 0;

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
    internal IEnumerable<BucketRow> StoredBuckets(string prefix = "")
        => Walk(KeySchema.Bucket(prefix)).Select(row => BucketRow.Parser.ParseFrom(row.Value));
}
