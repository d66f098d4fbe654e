using System.Buffers.Binary;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Replication rules of buckets that do not run at this site. Both sites have the same rules, but a target must have only one
/// sender. Invariant: a rule has a stream only at the site that takes writes, and only if that site permits its remote.
/// </summary>
internal sealed class SuspendedRules(ApplyContext context, ReplicationApplier replication)
{
    private readonly MetadataWriter _rows = context.Rows;

    public void Set(ulong bucketId, IEnumerable<BucketLink> links)
    {
        byte[] key = KeySchema.OfBucket(KeySchema.SuspendedRulesTable, bucketId);
        var suspended = new BucketLinks { Items = { links.Where(link => !link.Site) } };
        if (suspended.Items.Count > 0)
            _rows.Put(key, suspended);
        else if (_rows.View.Get(key) is not null)
            _rows.Delete(key);
    }

    /// <summary>Starts a stream for each rule in the row of a bucket whose remote this site permits.</summary>
    public void Resume(byte[] key, byte[] value)
    {
        BucketRow bucket = _rows.Bucket(BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1)))!;
        List<BucketLink> stillSuspended = [];
        foreach (BucketLink link in BucketLinks.Parser.ParseFrom(value).Items)
        {
            if (_rows.MayReplicate(bucket, link))
                Resume(bucket, link);
            else
                stillSuspended.Add(link);
        }

        Set(bucket.Id, stillSuspended);
    }

    // Nobody knows what the other site has sent, so the stream scans. A Predastore target takes only what it lacks. A third-party
    // S3 target would get every version a second time, so that stream stays paused until an administrator decides.
    private void Resume(BucketRow bucket, BucketLink link)
    {
        // Only the site that ran a migration has its row, so the flag cannot be derived again.
        bool skipsImported = link.SkipsImported;
        ReplicationStreamRow stream = replication.StreamLifecycle.Add(bucket, link, scans: true);
        stream.Paused = !_rows.Remote(link.Remote)!.Merges;
        link.SkipsImported = skipsImported;
        context.Core.StoreBucket(bucket);
    }
}
