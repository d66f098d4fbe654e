using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.Replication.MergeOutcomes;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Applies an offer at the target: for each slot a deletion, a version, or both. Requests may be repeated, delayed and reordered,
/// and none of that may change the result. So stale offers are rejected (<see cref="InboundTombstones"/>), and each field of a
/// version is decided by its own timestamp. A version whose data is not in the offer is only requested: it arrives in a command
/// of its own, through <see cref="VersionMerger"/>.
/// </summary>
internal sealed class OfferMerger(ApplyContext context, InboundStreamTracker inbound, VersionMerger merger, ChangeTracker tracker)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Apply(LinkOffer offer, HistoryChain chain)
    {
        BucketRow? bucket = offer.Head is null ? null : context.FindBucket(offer.Head.Target, offer.BucketId);
        if (inbound.Admit(bucket, offer.Head) is { } refusal)
            return refusal;
        var page = new ReplicationPage();
        if (offer.Token is { } token && (page.History = chain.AcceptCarried(token)) is null)
        {
            page.Error = ReplicationError.Of(ReplicationFaultKind.Unreachable, "The history token does not continue the chain.");
            return new CommandResult { Code = ResultCode.ResultRefused, Links = page };
        }

        InboundStreamRow stream = inbound.Open(bucket!, offer.Head!);
        ReplicationKeyRow key = _rows.ReplicationKey(stream.KeyId)!;
        var tombstones = new InboundTombstones(_rows, stream);
        foreach (OfferedVersion item in offer.Items)
            page.Outcomes.Add(MergeSlot(bucket!, key, tombstones, item));
        inbound.Store(stream);
        return new CommandResult { Links = page };
    }

    private MergeOutcome MergeSlot(BucketRow bucket, ReplicationKeyRow key, InboundTombstones tombstones, OfferedVersion item)
    {
        if ((item.Version ?? item.Removed) is not { } named || !Equals(named.Slot, (item.Removed ?? named).Slot))
            return Refused(ReplicationFaultKind.Unsupported, "The offer names no version, or two.");
        if ((merger.Validate(key, item.Key, item.Removed) ?? merger.Validate(key, item.Key, item.Version)) is { } invalid)
            return invalid;
        ulong readIndex = inbound.Header!.ReadIndex;
        if (tombstones.IsStale(readIndex, named) || (item.Removed is not null && tombstones.IsFull))
            return Stale();
        if (item.Removed is null)
        {
            tombstones.Advance(readIndex, named);
            return MergeVersion(bucket, key, item);
        }

        tombstones.Add(readIndex, named);
        MergeOutcome deletion = Delete(bucket, key, item.Removed, successor: item.Version);
        return item.Version is null || deletion.Merged == Merged.Refused ? deletion : MergeVersion(bucket, key, item);
    }

    private MergeOutcome MergeVersion(BucketRow bucket, ReplicationKeyRow key, OfferedVersion item)
    {
        VersionRow row = item.Version;
        if (_rows.Version(bucket.Id, row.Key, row.Position) is { } existing)
            return MergeFields(bucket, existing, row);
        if (merger.CheckNewReplica(bucket, key, row) is { } outcome)
            return outcome;
        if (!row.DeleteMarker && context.Intake.Route.CountsQuota && Quotas.Refusal(_rows, bucket, row.Key, row.Size) is { } full)
            return Refused(ReplicationFaultKind.Quota, full);
        if (row.Parts > 0)
            return new MergeOutcome { Merged = Merged.WantsBytes, UploadId = UploadIdFor(bucket, item) };
        if (row.Size > 0 && row.Inline is null)
            return new MergeOutcome { Merged = Merged.WantsBytes };
        if (context.Core.AttachData(bucket, new PutVersion(), row) is { } refusal)
            return Refused(ReplicationFaultKind.Unsupported, refusal.Message);
        merger.Add(bucket, row);
        return Done();
    }

    private MergeOutcome MergeFields(BucketRow bucket, VersionRow existing, VersionRow offered)
    {
        if (!VersionMerge.IsSame(existing, offered))
            return IdConflict();
        if ((offered.LegalHold || offered.Retention is not null) && !bucket.ObjectLock)
            return Refused(ReplicationFaultKind.BucketState, NoLock().Message);
        VersionRow before = existing.Clone();
        bool waitsForRetention = context.Intake.Merge(bucket, existing, offered);
        if (!existing.Equals(before))
        {
            merger.AdvanceClock(existing);
            context.Rewind.OnVersionUpdating(bucket, existing);
            _rows.PutVersion(existing);
            tracker.VersionUpdated(bucket, before, existing);
            tracker.ReturnRefusedAcl(bucket, existing);
            context.Changes?.Updated(bucket, before, existing);
        }

        return waitsForRetention ? RetentionNotEnded() : Done();
    }

    private MergeOutcome Delete(BucketRow bucket, ReplicationKeyRow key, VersionRow tombstone, VersionRow? successor)
    {
        if (tombstone.Parts > 0 && FindUpload(bucket, tombstone) is { } upload)
            context.Core.AbortUpload(bucket, upload);
        if (_rows.InSlot(bucket.Id, tombstone.Key, tombstone.Slot) is not { } existing
            || !IsDeletedBy(existing, tombstone, successor))
            return Done();
        bool mayDelete = key.MayDelete;
        if (Planted.Has(PlantedBug.ForbiddenDeletionTaken))
            mayDelete = true;
        if (!mayDelete)
            return Keep(bucket, existing);

        // The source may have released a lock before it deleted, so the locks are judged with those of the tombstone merged in.
        VersionRow merged = existing.Clone();
        bool waitsForRetention = existing.Position.Equals(tombstone.Position) && context.Intake.MergeTombstone(merged, tombstone);
        bool isLocked = ObjectLocking.Holds(merged, context.ExpiryTimeMs, bypassGovernance: false);
        if (Planted.Has(PlantedBug.LinkIgnoresLock))
            isLocked = false;
        if (isLocked)
        {
            // If the source knew the retention, only the clocks differ, and a later attempt will succeed.
            bool sourceKnewLock = !merged.LegalHold && (waitsForRetention || merged.Retention.Equals(tombstone.Retention));
            return sourceKnewLock ? RetentionNotEnded() : Keep(bucket, existing);
        }

        context.Core.RemoveVersion(bucket, merged);
        if (!key.Site)
            context.Core.EmitEvent(bucket, existing, ReplicationApplier.NewEventOrigin(), EventNames.Delete);
        return Done();
    }

    // The null slot may hold a version that is newer than the deleted one, or the successor that the same offer brings.
    private static bool IsDeletedBy(VersionRow existing, VersionRow tombstone, VersionRow? successor)
        => existing.IsNull == tombstone.IsNull && !Stamp.IsBelow(tombstone.Position, existing.Position)
            && !existing.Position.Equals(successor?.Position);

    private MergeOutcome Keep(BucketRow bucket, VersionRow row)
    {
        context.Changes?.Kept(bucket, row);
        return new MergeOutcome { Merged = Merged.Kept };
    }

    // The same version always finds the same multipart upload, so an interrupted transfer resumes at its next part.
    private ByteString UploadIdFor(BucketRow bucket, OfferedVersion item)
    {
        if (FindUpload(bucket, item.Version) is { } begun)
            return begun.UploadId;
        var upload = new UploadRow
        {
            Key = item.Key,
            Owner = bucket.Owner,
            InnerSeal = item.Version.InnerSeal,
            ChecksumAlgorithm = item.ChecksumAlgorithm,
            ChecksumType = item.ChecksumType,
            Linked = item.Version.Position,
        };
        return context.Core.CreateUpload(bucket, upload).UploadId;
    }

    private UploadRow? FindUpload(BucketRow bucket, VersionRow row)
        => _rows.Page(KeySchema.OpenUpload(bucket.Id, row.Key, []), [], int.MaxValue)
            .Select(open => _rows.Upload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(open.Key)))!)
            .FirstOrDefault(upload => row.Position.Equals(upload.Linked));
}
