using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// In a rejoin the primary stores some writes in another form: in a lost-and-found bucket, or with their SSE-KMS key wrapped
/// again. If the former primary erased them and waited for replication, a restore of the primary would meanwhile destroy their
/// last copy. So it gives its own copy the same form, and creates the lost-and-found bucket itself. No data is copied.
/// </summary>
internal sealed class RejoinedWrites(
    ApplyContext context, ReplicationApplier replication, SiteRow site, BucketRow source)
{
    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>Null if <see cref="Keep"/> can store writes in all these buckets of the primary.</summary>
    public CommandResult? Check(List<BucketRow> targets)
    {
        if (targets.Count == 0)
            return null;
        return targets.TrueForAll(IsUsable)
            ? context.MasterKeys.AdmitSecrets(source.Keys.Select(key => key.Blob))
            : InvalidState("This site has another bucket with the name of the lost-and-found bucket.");

        bool IsUsable(BucketRow target) => target is { Name.Length: > 0, Uid: not null } && target.Name != source.Name
            && !target.Name.Contains('/', StringComparison.Ordinal)
            && SettleRejoin.CanKeep(source, target, _rows.Bucket(target.Name));
    }

    public void Keep(SiteNote note, KeptWrite write)
    {
        if (_rows.InSlot(source.Id, note.Key, note.Slot)?.Clone() is not { } row)
            return;
        if (!write.InnerKey.IsEmpty)
            row.InnerSeal?.Key = write.InnerKey;
        if (write.LostAndFound is { } target)
        {
            AddTo(ReplicaOf(target), row);
            return;
        }

        context.Rewind.OnVersionUpdating(source, row);
        _rows.PutVersion(row);
    }

    private void AddTo(BucketRow bucket, VersionRow row)
    {
        if (_rows.InSlot(bucket.Id, row.Key, row.Slot) is { } present && !Stamp.IsBelow(present.Position, row.Position))
            return;

        row.Since = 0;
        SharedKeys.Add(_rows, row, bucket);
        context.Core.AddReference(row);
        replication.AddMerged(bucket, row);

        // The primary has the version already.
        if (replication.Streams.SiteStreamOf(bucket) is { } stream && replication.Backlog.Find(stream, row) is { } entry)
            replication.Backlog.Remove(stream, entry);
    }

    // The primary's settings complete the row later, and keep its id and its keys.
    private BucketRow ReplicaOf(BucketRow target)
    {
        BucketRow? present = _rows.Bucket(target.Name);
        if (present is not null && (present.Versioning, present.ObjectLock) == (target.Versioning, target.ObjectLock))
            return present;
        BucketRow bucket = present ?? new BucketRow
        {
            Name = target.Name,
            Uid = target.Uid,
            Owner = target.Owner,
            Id = StampClock.TicksOf(context.Rows.Counters(), context.NextStamp()!),
            CreatedMs = source.CreatedMs,
            Region = source.Region,
            Compression = context.HasFeature(Feature.Compression) ? source.Compression : default,
            Keys = { source.Keys.Clone() },
        };
        bucket.Versioning = target.Versioning == Versioning.Off ? bucket.Versioning : target.Versioning;
        bucket.ObjectLock |= target.ObjectLock;
        if (present is null)
        {
            // If the primary is restored during the rejoin, this stream offers the versions again.
            replication.StreamLifecycle.AddOfSite(site, bucket).Paused = true;
            _rows.Counters().Buckets++;
            context.Rewind.OnBucketCreated(bucket);
        }

        context.Core.StoreBucket(bucket);
        return bucket;
    }
}
