using Predastore.Actors.Objects;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Server;

/// <summary>
/// Bounds the memory of the S3 requests in progress, by an estimate for each. Each kind that a slow client can prolong has its
/// own share, so that it delays only its own kind. Health checks and admin actions do not pass it. Thread-safe.
/// </summary>
/// <param name="machine">Gives the shares.</param>
/// <param name="divisor">Makes all shares so many times smaller.</param>
internal sealed class RequestAdmission(MachineLimits machine, int divisor)
{
    // The connection with its TLS state and the request, and the slices that a download holds for a slow client.
    private const int RequestBytes = 160 << 10, ResponseBytes = 96 << 10;
    private const int ListingBytes = 1 << 20, CopyBytes = 1 << 20, DocumentBytesMax = 1 << 20, DocumentCopies = 8;

    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(10);

    // Uploads queue in the object store, and this is the bound of that queue.
    private readonly Permits _uploads = new(machine.UploadRequestBytes / divisor, queuedMax: 0);
    private readonly Permits _downloads = Share(machine, divisor);
    private readonly Permits _bulk = Share(machine, divisor);
    private readonly Permits _others = Share(machine, divisor);

    /// <param name="operation">What the request does.</param>
    /// <param name="length">The size of its body; null if it is unknown.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">SlowDown.</exception>
    public async ValueTask<IDisposable?> EnterAsync(S3Operation operation, long? length, CancellationToken cancel)
    {
        // Listeners never end, and have their own bound.
        if (operation == S3Operation.ListenBucketNotification)
            return null;
        (Permits share, long bytes) = operation switch
        {
            S3Operation.PutObject or S3Operation.PostObject or S3Operation.UploadPart
                => (_uploads, Math.Min(length ?? long.MaxValue, S3Limits.UnreadBodyBytes(machine))),
            S3Operation.GetObject => (_downloads, ResponseBytes),
            S3Operation.CopyObject or S3Operation.UploadPartCopy => (_bulk, CopyBytes),
            S3Operation.CompleteMultipartUpload or S3Operation.DeleteObjects
                => (_bulk, DocumentCopies * Math.Min(length ?? DocumentBytesMax, DocumentBytesMax)),
            S3Operation.ListObjects or S3Operation.ListObjectsV2 or S3Operation.ListObjectVersions
                or S3Operation.ListMultipartUploads or S3Operation.ListParts => (_others, ListingBytes),
            _ => (_others, 0L),
        };
        return await share.QueueAsync(RequestBytes + bytes, StallMax, TimeProvider.System, cancel)
            ?? throw S3Error.SlowDown.Because("This node has no memory for more requests. Retry, or send fewer at once.");
    }

    private static Permits Share(MachineLimits machine, int divisor)
        => new(machine.OtherRequestBytes / divisor, queuedMax: machine.Connections / 4 / divisor);
}
