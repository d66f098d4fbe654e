using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Buckets of a standby that the primary has deleted. The deletion may arrive before those of the versions, and a new bucket may
/// need the name at once. So the bucket is renamed and hidden, and its versions are erased in steps. Invariant: no version is
/// erased before its compliance retention has ended.
/// </summary>
internal sealed class DroppedBuckets(ApplyContext context, ReplicationApplier replication, SuspendedRules suspendedRules)
{
    private const int VersionsPerCommandMax = 500;

    private readonly MetadataWriter _rows = context.Rows;

    public void Drop(BucketRow bucket)
    {
        suspendedRules.Set(bucket.Id, []);
        if (context.Core.TryDeleteBucket(bucket))
            return;
        replication.OnBucketDeleted(bucket);
        _rows.DeleteBucket(bucket);

        // A running master key rotation may have passed the new name already.
        if (context.HasFeature(Feature.Rewind))
            context.MasterKeys.AdmitSecrets(bucket.Keys.Select(key => key.Blob));

        // No request can name a bucket with a slash.
        _rows.PutBucket(context.Rewind.OnBucketDropped(bucket, new BucketRow
        {
            Name = FormattableString.Invariant($"dropped/{bucket.Id}"),
            Id = bucket.Id,
            Owner = bucket.Owner,
            CreatedMs = bucket.CreatedMs,
            Versioning = bucket.Versioning,
            ObjectLock = bucket.ObjectLock,
            HasAliases = bucket.HasAliases,
            Compression = context.HasFeature(Feature.Compression) ? bucket.Compression : default,
            Keys = { bucket.Keys },
            Generation = bucket.Generation + 1,
            Dropped = true,
        }));
        _rows.Put(KeyOf(bucket.Id), new DroppedRow { BucketId = bucket.Id, Name = bucket.Name });
    }

    /// <summary>Erases one page of versions, and the bucket once it is empty.</summary>
    public CommandResult? Sweep(ulong bucketId)
    {
        if (_rows.Dropped(bucketId) is not { } dropped)
            return Refuse(ResultCode.ResultNotFound, "The bucket is gone.");
        BucketRow bucket = _rows.Bucket(bucketId)!;
        List<(byte[] Key, byte[] Value)> page =
            _rows.Page(KeySchema.Versions(bucketId), [.. dropped.Place.Span, 0], VersionsPerCommandMax);
        foreach ((_, byte[] value) in page)
            EraseUnlessRetained(bucket, dropped, VersionRow.Parser.ParseFrom(value));

        if (page.Count == VersionsPerCommandMax)
        {
            dropped.Place = ByteString.CopyFrom(page[^1].Key);
        }
        else if (dropped.HeldUntilMs == 0 && context.Core.TryDeleteBucket(bucket))
        {
            _rows.Delete(KeyOf(bucketId));
            return null;
        }
        else
        {
            // Retentions may end every second, and each pass reads all that is left. So passes are at least an hour apart.
            dropped.NextMs = Math.Max(dropped.HeldUntilMs, context.TimeMs + TimeSpan.MillisecondsPerHour);
            (dropped.Place, dropped.HeldUntilMs) = (ByteString.Empty, 0);
        }

        _rows.Put(KeyOf(bucketId), dropped);
        return null;
    }

    // Legal holds and governance retentions do not count: the primary could have lifted them, and at a standby nobody can.
    private void EraseUnlessRetained(BucketRow bucket, DroppedRow dropped, VersionRow row)
    {
        if (row.Retention is { Mode: LockMode.LockCompliance, UntilMs: var untilMs } && untilMs > context.ExpiryTimeMs)
            dropped.HeldUntilMs = dropped.HeldUntilMs == 0 ? untilMs : Math.Min(dropped.HeldUntilMs, untilMs);
        else
            context.Core.EraseVersion(bucket, row);
    }

    private static byte[] KeyOf(ulong bucketId) => KeySchema.OfBucket(KeySchema.DroppedTable, bucketId);
}
