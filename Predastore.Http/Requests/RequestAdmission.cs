using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Http.Requests;

/// <summary>
/// Bounds the memory of the requests in progress, by the sizes that their clients have chosen: the document, the settings of the
/// bucket, and the page of a listing. Each kind that a slow client can prolong has its own share, so that it delays only its own
/// kind. Health checks and the status do not pass it. Thread-safe.
/// </summary>
/// <param name="machine">Gives the shares.</param>
/// <param name="divisor">Makes all shares so many times smaller.</param>
internal sealed class RequestAdmission(MachineLimits machine, int divisor)
{
    /// <summary>A document up to this size fits into the charge of any request.</summary>
    public const int SmallDocumentBytes = 8 << 10;

    // The connection with its TLS state and the request, and the slices that a download holds for a slow client.
    private const int RequestBytes = 160 << 10, ResponseBytes = 96 << 10, CopyBytes = 1 << 20;

    // A list of keys or parts is parsed once. A setting also passes through the log, and comes back in the row.
    private const int ListCopies = 8, SettingCopies = 16, KeyListBytesMax = 2 << 20, PartListBytesMax = 4 << 20;

    // Until a listing has its page, nobody knows how large that is. The row that ends a page may exceed the limit.
    private const int PageBytes = RowMemory.PageBytesMax + (1 << 20);
    private const int LargeBucketsMax = 4096;

    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(10);

    // Uploads queue in the object store, and this is the bound of that queue.
    private readonly Permits _uploads = new(machine.UploadRequestBytes / divisor, queuedMax: 0);
    private readonly Permits _downloads = Share(machine, divisor);
    private readonly Permits _bulk = Share(machine, divisor);
    private readonly Permits _listings = Share(machine, divisor);
    private readonly Permits _others = Share(machine, divisor);
    private readonly BoundedCache<string, int> _largeBuckets = new(LargeBucketsMax);

    /// <summary>The size of the body of a request; null if it has one of unknown size.</summary>
    public static long? BodyBytesOf(HttpContext http)
        => http.Request.ContentLength ?? (http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true ? null : 0);

    /// <summary>Admits an S3 request. Returns null for one that is not charged.</summary>
    /// <param name="operation">What the request does.</param>
    /// <param name="bucket">The bucket that it names.</param>
    /// <param name="length">See <see cref="BodyBytesOf"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">SlowDown.</exception>
    public ValueTask<RequestMemory?> EnterAsync(S3Operation operation, string bucket, long? length, CancellationToken cancel)
    {
        // Listeners never end, and have their own bound.
        if (operation == S3Operation.ListenBucketNotification)
            return default;
        (Permits share, long bytes) = operation switch
        {
            S3Operation.PutObject or S3Operation.PostObject or S3Operation.UploadPart
                => (_uploads, Math.Min(length ?? long.MaxValue, S3Limits.UnreadBodyBytes(machine))),
            S3Operation.GetObject => (_downloads, ResponseBytes),
            S3Operation.CopyObject or S3Operation.UploadPartCopy => (_bulk, CopyBytes),
            S3Operation.DeleteObjects => (_bulk, ListCopies * Math.Min(length ?? KeyListBytesMax, KeyListBytesMax)),
            S3Operation.CompleteMultipartUpload => (_bulk, ListCopies * Math.Min(length ?? PartListBytesMax, PartListBytesMax)),
            S3Operation.ListBuckets or S3Operation.ListObjects or S3Operation.ListObjectsV2 or S3Operation.ListObjectVersions
                or S3Operation.ListMultipartUploads or S3Operation.ListParts => (_listings, 0),
            _ when length <= SmallDocumentBytes => (_others, 0L),
            _ => (_bulk, SettingBytes(length)),
        };
        int rowBytes = _largeBuckets.Count > 0 && _largeBuckets.TryGet(bucket, out int known) ? known : 0;
        return TakeAsync(share, bytes, rowBytes, cancel);
    }

    /// <summary>Admits a call of the IAM or admin API. Returns null for one that is not charged.</summary>
    /// <param name="lists">True if it may read pages of rows.</param>
    /// <param name="length">See <see cref="BodyBytesOf"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">SlowDown.</exception>
    public ValueTask<RequestMemory?> EnterCallAsync(bool lists, long? length, CancellationToken cancel)
        => !lists && length <= SmallDocumentBytes
            ? default
            : TakeAsync(lists ? _listings : _bulk, SettingBytes(length), 0, cancel);

    private static long SettingBytes(long? length)
        => SettingCopies * Math.Min(length ?? S3Request.DocumentBytesMax, S3Request.DocumentBytesMax);

    private static Permits Share(MachineLimits machine, int divisor)
        => new(machine.OtherRequestBytes / divisor, queuedMax: machine.Connections / 4 / divisor);

    private async ValueTask<RequestMemory?> TakeAsync(Permits share, long bytes, int rowBytes, CancellationToken cancel)
    {
        var charge = new RequestMemory.Charge(RequestBytes + bytes, rowBytes, share == _listings ? PageBytes : 0);
        Permits.Lease lease = await share.QueueAsync(charge.Bytes, StallMax, TimeProvider.System, cancel)
            ?? throw S3Error.SlowDown.Because("This node has no memory for more requests. Retry, or send fewer at once.");
        return new RequestMemory(lease, charge, _largeBuckets);
    }
}
