using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// The target's side of streams. It admits the replication request that a command carries, remembers its header for the rest of
/// the command, and keeps one row for each source: who it is, its low-water mark and its recovery point.
/// </summary>
internal sealed class InboundStreamTracker(ApplyContext context)
{
    private const int FormerOriginsMax = 8;

    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>The header of the request that this command carries out; null for a command of this cluster.</summary>
    public ReplicationHeader? Header { get; private set; }

    /// <summary>True if the other site sends, unless it sends into a lost-and-found bucket.</summary>
    public bool IsFromSameBucketAtOtherSite => Header is { Site: true } && Header.Source == Header.Target;

    /// <summary>Null if the target accepts requests with this header.</summary>
    public CommandResult? Admit(BucketRow? bucket, ReplicationHeader? header)
    {
        if (header is not { Target.Length: > 0 } || header.LowWaterMark > header.ReadIndex
            || (bucket is not null && bucket.Name != header.Target))
            return Refuse(ResultCode.ResultInvalidArgument, "the head of the link names no bucket, or lies below its floor");
        if (!context.HasStamps)
            return NoStamps();
        Header = header;
        return InboundStreamRules.Refusal(_rows, header, bucket) is { } error
            ? new CommandResult { Code = ResultCode.ResultRefused, Links = new ReplicationPage { Error = error } }
            : null;
    }

    /// <summary>The inbound stream of an admitted request, created or updated from its header. The caller stores it.</summary>
    public InboundStreamRow Open(BucketRow bucket, ReplicationHeader header)
    {
        InboundStreamRow stream = _rows.InboundStream(bucket.Id, header) ?? Create(bucket, header);
        var tombstones = new InboundTombstones(_rows, stream);
        if (stream.Origin != header.Origin)
        {
            // The source was restored, and its log indexes are those of another history.
            Assign(stream.FormerOrigins, [.. stream.FormerOrigins.TakeLast(FormerOriginsMax - 1), stream.Origin]);
            tombstones.Clear(context);
            (stream.Origin, stream.LowWaterMark) = (header.Origin, 0);
        }

        if (header.ReadIndex < stream.LowWaterMark)
            return stream;
        (stream.ClusterId, stream.HeardMs) = (header.ClusterId, context.TimeMs);
        stream.LowWaterMark = Math.Max(stream.LowWaterMark, header.LowWaterMark);
        if (!header.Site && context.HasFeature(Feature.TargetClaims))
            stream.SourceUid = header.Uid;

        // The source's recovery point counts only if the acknowledgements behind it came from this very target.
        if (_rows.MarkOf(bucket).Equals(header.Peer))
            stream.UntilMs = header.UntilMs;
        tombstones.SweepBelowLowWaterMark();
        return stream;
    }

    public void Store(InboundStreamRow stream) => _rows.Put(KeyOf(stream), stream);

    public void Remove(InboundStreamRow stream)
    {
        new InboundTombstones(_rows, stream).Clear(context);
        _rows.Delete(KeyOf(stream));
    }

    private InboundStreamRow Create(BucketRow bucket, ReplicationHeader header)
    {
        if (!bucket.HasInboundStreams)
        {
            bucket.HasInboundStreams = true;
            context.Core.StoreBucket(bucket);
        }

        return new InboundStreamRow
        {
            Id = ++_rows.Counters().LastLink,
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            KeyId = header.KeyId,
            Source = header.Source,
            Origin = header.Origin,
        };
    }

    private static byte[] KeyOf(InboundStreamRow stream) => KeySchema.InboundStream(stream.BucketId, stream.KeyId, stream.Source);
}
