using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Caching;

namespace Predastore.Http.Requests;

/// <summary>
/// What one admitted request is charged. It begins with estimates, which the request corrects as it learns the sizes. A
/// correction never waits, but later requests do. One caller at a time.
/// </summary>
/// <param name="lease">Holds the estimate.</param>
/// <param name="estimate">What the lease holds.</param>
/// <param name="largeBuckets">Remembers the charge of large bucket rows for the next requests.</param>
internal sealed class RequestMemory(Permits.Lease lease, RequestMemory.Charge estimate, BoundedCache<string, int> largeBuckets)
    : IDisposable
{
    // Every request gets its own row with all settings, in the result of a query or command, and perhaps in its response.
    private const int RowCopies = 3, LargeRowBytes = 16 << 10;

    private Charge _charge = estimate;

    /// <summary>Charges the settings of the request's bucket.</summary>
    public void NoteBucket(BucketRow bucket)
    {
        int bytes = RowMemory.DocumentBytes(bucket) is >= LargeRowBytes and var documents ? RowCopies * documents : 0;
        if (bytes == _charge.Bucket)
            return;
        if (bytes == 0)
            largeBuckets.Remove(bucket.Name);
        else
            largeBuckets.Set(bucket.Name, bytes);
        Correct(_charge with { Bucket = bytes });
    }

    /// <summary>Charges the rows of a listing, and as much again for its response, which a slow client keeps in memory.</summary>
    public void NotePage(long rowBytes) => Correct(_charge with { Page = 2 * rowBytes });

    public void Dispose()
    {
        _charge = default;
        lease.Dispose();
    }

    // A task that outlives its request must not take memory that nobody gives back.
    private void Correct(Charge charge)
    {
        if (_charge != default)
            lease.Resize((_charge = charge).Bytes);
    }

    /// <summary>The parts of a charge.</summary>
    /// <param name="Request">The connection, the body and the buffers.</param>
    /// <param name="Bucket">The row of the bucket.</param>
    /// <param name="Page">The page of a listing.</param>
    public readonly record struct Charge(long Request, long Bucket = 0, long Page = 0)
    {
        public long Bytes => Request + Bucket + Page;
    }
}
