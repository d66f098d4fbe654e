using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Buckets of a standby that the primary has deleted. Their names are free at once, and their versions go in
/// steps.</content>
internal sealed partial class CommandApplier
{
    private const int DroppedVersionsMax = 500;

    private void Drop(BucketRow bucket)
    {
        SetWaitingLinks(bucket.Id, []);
        if (Delete(new DeleteBucket { Name = bucket.Name }).Code == ResultCode.ResultOk)
            return;

        ForgetLinks(bucket);
        _rows.DeleteBucket(bucket);

        // No request can name a bucket with a slash.
        _rows.PutBucket(new BucketRow
        {
            Name = FormattableString.Invariant($"dropped/{bucket.Id}"),
            Id = bucket.Id,
            Owner = bucket.Owner,
            CreatedMs = bucket.CreatedMs,
            Versioning = bucket.Versioning,
            ObjectLock = bucket.ObjectLock,
            HasAliases = bucket.HasAliases,
            Keys = { bucket.Keys },
            Generation = bucket.Generation + 1,
            Dropped = true,
        });
        _rows.Put(
            KeySchema.OfBucket(KeySchema.DroppedTable, bucket.Id), new DroppedRow { BucketId = bucket.Id, Name = bucket.Name });
    }

    private CommandResult? SweepDropped(ulong bucketId)
    {
        if (_rows.Dropped(bucketId) is not { } dropped)
            return Refuse(ResultCode.ResultNotFound, "The bucket is gone.");

        BucketRow bucket = _rows.Bucket(bucketId)!;
        List<(byte[] Key, byte[] Value)> page = _rows.Page(
            KeySchema.Versions(bucketId), [.. dropped.Place.Span, 0], DroppedVersionsMax);
        foreach (VersionRow row in page.Select(one => VersionRow.Parser.ParseFrom(one.Value)))
        {
            // Nobody can lift any other lock here, and the primary could have lifted it.
            if (row.Retention is { Mode: LockMode.LockCompliance, UntilMs: var untilMs } && untilMs > ExpiryTimeMs)
                dropped.HeldUntilMs = dropped.HeldUntilMs == 0 ? untilMs : Math.Min(dropped.HeldUntilMs, untilMs);
            else
                EraseVersion(bucket, row);
        }

        byte[] key = KeySchema.OfBucket(KeySchema.DroppedTable, bucketId);
        if (page.Count == DroppedVersionsMax)
        {
            dropped.Place = ByteString.CopyFrom(page[^1].Key);
        }
        else if (dropped.HeldUntilMs == 0 && Delete(new DeleteBucket { Name = bucket.Name }).Code == ResultCode.ResultOk)
        {
            _rows.Delete(key);
            return null;
        }
        else
        {
            // Retentions may end by the second, and each pass reads all that is left.
            dropped.NextMs = Math.Max(dropped.HeldUntilMs, TimeMs + TimeSpan.MillisecondsPerHour);
            (dropped.Place, dropped.HeldUntilMs) = (ByteString.Empty, 0);
        }

        _rows.Put(key, dropped);
        return null;
    }
}
