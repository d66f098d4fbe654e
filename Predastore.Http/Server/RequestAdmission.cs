using Predastore.Actors.Objects;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Routing;

namespace Predastore.Http.Server;

/// <summary>
/// Bounds the memory of the S3 requests in progress, by an estimate for each. Uploads have their own share, so that no read
/// waits behind them. Health checks and admin actions do not pass it. Thread-safe.
/// </summary>
internal sealed class RequestAdmission(S3Limits limits)
{
    // The connection with its TLS state, the request, and one slice of the response.
    private const int RequestBytes = 160 << 10;
    private const int ListingBytes = 1 << 20, DocumentBytesMax = 4 << 20, DocumentCopies = 8;

    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(10);

    // Uploads queue in the object store, and this is the bound of that queue.
    private readonly Permits _uploads = new(limits.Machine.UploadRequestBytes, queuedMax: 0);
    private readonly Permits _others = new(limits.Machine.OtherRequestBytes, queuedMax: limits.Machine.Connections / 4);

    // Large requests that may take long. At the head of the other queue, one of them would hold up all reads.
    private readonly Permits _bulk = new(limits.Machine.OtherRequestBytes, queuedMax: limits.Machine.Connections / 4);

    /// <param name="operation">What the request does.</param>
    /// <param name="length">The size of its body; null if it is unknown.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">SlowDown.</exception>
    public async ValueTask<Permits.Lease> EnterAsync(S3Operation operation, long? length, CancellationToken cancel)
    {
        (Permits share, long bytes) = operation switch
        {
            S3Operation.PutObject or S3Operation.PostObject or S3Operation.UploadPart
                => (_uploads, Math.Min(length ?? long.MaxValue, limits.Machine.BodyBufferBytes)),

            // A copy that rewrites its data reads ahead into a pipe.
            S3Operation.CopyObject or S3Operation.UploadPartCopy => (_bulk, 1 << 20),
            S3Operation.ListObjects or S3Operation.ListObjectsV2 or S3Operation.ListObjectVersions
                or S3Operation.ListMultipartUploads or S3Operation.ListParts => (_others, ListingBytes),
            S3Operation.CompleteMultipartUpload or S3Operation.DeleteObjects
                => (_bulk, DocumentCopies * Math.Min(length ?? DocumentBytesMax, DocumentBytesMax)),
            _ => (_others, 0L),
        };
        return await share.QueueAsync(RequestBytes + bytes, StallMax, TimeProvider.System, cancel)
            ?? throw S3Error.SlowDown.Because("This node has no memory for more requests. Retry, or send fewer at once.");
    }
}
