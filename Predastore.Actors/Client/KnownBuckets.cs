using System.Buffers;
using System.IO.Hashing;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Actors.Client;

/// <summary>
/// Keeps the bucket rows that replicas have sent, so that a policy does not travel with every GET. The replica still reads the
/// row for each query, and leaves it out only if it has the same digest. So a change takes effect at once. A generation would not
/// do, because a restored store uses its numbers again. Thread-safe.
/// </summary>
internal sealed class KnownBuckets
{
    // A smaller row costs less than its digest.
    private const int RowBytesMin = 256;

    private readonly BoundedCache<string, Known> _rows = new(MachineLimits.Current.Scaled(64 << 20));

    /// <summary>Call it on the replica, before it sends the reply.</summary>
    public static void LeaveOut(MetadataRequest request, MetadataReply reply)
    {
        if (!request.HasKnownBucket || reply.Answer?.Bucket is not { } row
            || row.CalculateSize() is not (>= RowBytesMin and var size))
            return;
        byte[] bytes = ArrayPool<byte>.Shared.Rent(size);
        row.WriteTo(bytes.AsSpan(0, size));
        reply.BucketDigest = UnsafeByteOperations.UnsafeWrap(XxHash128.Hash(bytes.AsSpan(0, size)));
        ArrayPool<byte>.Shared.Return(bytes);
        if (reply.BucketDigest == request.KnownBucket)
            reply.Answer.Bucket = null;
    }

    /// <summary>
    /// Names the known row in the request. The caller passes it to <see cref="Complete"/>, as the cache may drop it.
    /// </summary>
    public Known? Offer(MetadataRequest request)
    {
        if (BucketOf(request.Query) is not { } name)
            return null;
        request.KnownBucket = _rows.TryGet(name, out Known? known) ? known.Digest : ByteString.Empty;
        return known;
    }

    /// <summary>Puts back the row that the reply has left out, or keeps the one that it has.</summary>
    public void Complete(MetadataRequest request, MetadataReply reply, Known? offered)
    {
        if (reply.BucketDigest.IsEmpty || reply.Answer is not { } answer)
            return;

        // Callers may change the rows that they get.
        if (answer.Bucket is { } row)
            _rows.Set(BucketOf(request.Query)!, new Known(row.Clone(), reply.BucketDigest), (int)RowMemory.Of(row));
        else
            answer.Bucket = offered!.Row.Clone();
    }

    private static string? BucketOf(Query query)
        => query.GetVersion?.Bucket ?? query.ListVersions?.Bucket ?? query.GetUpload?.Bucket
        ?? query.ListParts?.Bucket ?? query.ListUploads?.Bucket ?? (query.GetBucket is { Id: 0 } get ? get.Name : null);

    internal sealed record Known(BucketRow Row, ByteString Digest);
}
