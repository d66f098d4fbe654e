using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>What a link brings. Repeats and order do not change the result.</content>
internal sealed partial class CommandApplier
{
    private const string ReplicationPrincipal = "replication";
    private const long InboundTombstonesMax = 100_000;

    // Of the link whose request this command carries out.
    private ReplicationHeader? _head;

    private CommandResult Merge(LinkOffer offer)
    {
        BucketRow? bucket = offer.Head is null ? null : BucketFor(offer.Head.Target, offer.BucketId);
        if (Admit(bucket, offer.Head) is { } refused)
            return refused;
        InboundStreamRow inlet = Hear(bucket!, offer.Head!);
        ReplicationKeyRow key = _rows.LinkKey(inlet.KeyId)!;
        var page = new ReplicationPage();
        foreach (OfferedVersion item in offer.Items)
            page.Outcomes.Add(Merge(bucket!, key, inlet, item));
        _rows.Put(KeySchema.Inlet(inlet.BucketId, inlet.KeyId, inlet.Source), inlet);
        return new CommandResult { Links = page };
    }

    private CommandResult? Admit(BucketRow? bucket, ReplicationHeader? head)
    {
        if (head is not { Target.Length: > 0 } || head.LowWaterMark > head.ReadIndex
            || (bucket is not null && bucket.Name != head.Target))
            return Refuse(ResultCode.ResultInvalidArgument, "the head of the link names no bucket, or lies below its floor");
        if (_rows.Counters().Origin == 0)
            return NoStamps();
        _head = head;
        return InboundStreamRules.Refusal(_rows, head, bucket) is { } error
            ? new CommandResult { Code = ResultCode.ResultRefused, Links = new ReplicationPage { Error = error } }
            : null;
    }

    private MergeOutcome Merge(BucketRow bucket, ReplicationKeyRow key, InboundStreamRow inlet, OfferedVersion item)
    {
        if ((item.Version ?? item.Removed) is not { } any || !Equals(any.Slot, (item.Removed ?? any).Slot))
            return Refused(ReplicationFaultKind.Unsupported, "The offer names no version, or two.");
        if ((Unfit(key, item.Key, item.Removed) ?? Unfit(key, item.Key, item.Version)) is { } unfit)
            return unfit;
        if (IsStale(inlet, _head!, any) || (item.Removed is not null && inlet.InboundTombstones >= InboundTombstonesMax))
            return new MergeOutcome { Merged = Merged.Stale };
        Mourn(inlet, _head!, any, isDeletion: item.Removed is not null);
        MergeOutcome removal = item.Removed is null ? new MergeOutcome() : Remove(bucket, key, item.Removed, item.Version);
        if (item.Version is not { } row || removal.Merged == Merged.Refused)
            return removal;
        if (_rows.Version(bucket.Id, row.Key, row.Position) is { } holder)
            return MergeFields(bucket, holder, row);
        if (Hindrance(bucket, key, row) is { } hindered)
            return hindered;
        if (Quotas.Refusal(_rows, bucket, row.Key, row.Size) is { } full && !row.DeleteMarker && Intake.Route.CountsQuota)
            return Refused(ReplicationFaultKind.Quota, full);
        if (row.Parts > 0)
            return new MergeOutcome { Merged = Merged.WantsBytes, UploadId = UploadFor(bucket, item) };
        if (row.Size > 0 && row.Inline is null)
            return new MergeOutcome { Merged = Merged.WantsBytes };
        if (TakeData(bucket, new PutVersion(), row) is { } wrong)
            return Refused(ReplicationFaultKind.Unsupported, wrong.Message);
        AddMerged(bucket, row);
        return new MergeOutcome();
    }

    // For a version that brings its bytes in a command of its own. Null if it is still wanted; else nothing is written.
    private CommandResult? CheckLinked(BucketRow bucket, ReplicationHeader head, string name, VersionRow row)
    {
        if (Admit(bucket, head) is { } refused)
            return refused;
        ReplicationKeyRow key = _rows.LinkKey(head.KeyId)!;
        bool isStale = _rows.Inlet(bucket.Id, head) is not { } inlet || inlet.Origin != head.Origin || IsStale(inlet, head, row)
            || (row.Position is not null && _rows.Version(bucket.Id, name, row.Position) is not null);
        return (Unfit(key, name, row)
            ?? (isStale ? new MergeOutcome { Merged = Merged.Stale } : Hindrance(bucket, key, row))) is { } not
            ? new CommandResult { Code = ResultCode.ResultConflict, Links = new ReplicationPage { Outcomes = { not } } }
            : null;
    }

    private MergeOutcome? Unfit(ReplicationKeyRow key, string name, VersionRow? row)
    {
        if (row is null)
            return null;
        if (!ValidKey(name) || row.Key != name || !VersionMerge.IsWellFormed(row) || !ValidForeignId(row.ForeignId))
            return Refused(ReplicationFaultKind.Unsupported, "The row of the version is not valid.");
        long limitMs = Math.Max(TimeMs + VersionMerge.AheadMaxMs, key.AcceptsUntilMs);
        return VersionMerge.AheadMs(row, limitMs, _rows.Counters()) is not { } aheadMs ? null : Refused(
            ReplicationFaultKind.Clock,
            string.Create(
                CultureInfo.InvariantCulture,
                $"The version was written more than 15 minutes ahead of the target's clock. Set both clocks. It goes when "
                + $"its time comes, or after 's3d admin remote accept --name {key.Name} --ahead-until "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(aheadMs).AddHours(1):s}Z' at the target."));
    }

    // Null if the bucket has a place for a version that it lacks.
    private MergeOutcome? Hindrance(BucketRow bucket, ReplicationKeyRow key, VersionRow row)
    {
        if (WasChangedSinceVerdict(bucket, row))
            return new MergeOutcome { Merged = Merged.Stale };
        if (row.IsNull && _rows.NullVersion(bucket.Id, row.Key) is { } holder)
        {
            if (Stamp.IsBelow(row.Position, holder.Position))
                return new MergeOutcome();
            if (!key.Deletes && !key.Site)
                return Refused(ReplicationFaultKind.Denied, "It would replace a null version, and the target takes no deletions.");
        }

        return CheckMerge(bucket, row.Key, row) switch
        {
            null => null,
            { Code: ResultCode.ResultTaken } => Another(),
            { Code: ResultCode.ResultObjectLocked } => Refused(ReplicationFaultKind.Locked, "It would replace a locked null version."),
            var other => Refused(ReplicationFaultKind.BucketState, other.Message),
        };
    }

    private MergeOutcome MergeFields(BucketRow bucket, VersionRow holder, VersionRow offered)
    {
        if (!VersionMerge.IsSame(holder, offered))
            return Another();
        if ((offered.LegalHold || offered.Retention is not null) && !bucket.ObjectLock)
            return Refused(ReplicationFaultKind.BucketState, NoLock().Message);
        VersionRow before = holder.Clone();
        bool waits = Intake.Merge(bucket, holder, offered);
        if (!holder.Equals(before))
        {
            MeetStamps(holder);
            _rows.PutVersion(holder);
            MarkChanged(bucket, before, holder);
            SendBackClosed(bucket, holder);
            _changed?.Updated(bucket, before, holder);
        }

        return waits ? NotEnded() : new MergeOutcome();
    }

    private MergeOutcome Remove(BucketRow bucket, ReplicationKeyRow key, VersionRow tombstone, VersionRow? successor)
    {
        if (tombstone.Parts > 0 && LinkedUpload(bucket, tombstone) is { } upload)
            Abort(new AbortUpload { Bucket = bucket.Name, Key = upload.Key, UploadId = upload.UploadId });
        if (_rows.InSlot(bucket.Id, tombstone.Key, tombstone.Slot) is not { } holder || holder.IsNull != tombstone.IsNull
            || Stamp.IsBelow(tombstone.Position, holder.Position) || holder.Position.Equals(successor?.Position))
            return new MergeOutcome();
        if (!key.Deletes && !key.Site && !Planted.Has(PlantedBug.ForbiddenDeletionTaken))
            return Keep(bucket, holder);
        VersionRow known = holder.Clone();
        bool waits = holder.Position.Equals(tombstone.Position) && Intake.MergeTombstone(known, tombstone);
        if (ObjectLocking.Holds(known, ExpiryTimeMs, bypassGovernance: false) && !Planted.Has(PlantedBug.LinkIgnoresLock))
        {
            // If the tombstone knew the lock, only the clocks differ.
            bool knew = !known.LegalHold && (waits || known.Retention.Equals(tombstone.Retention));
            return knew ? NotEnded() : Keep(bucket, holder);
        }

        RemoveVersion(bucket, known);
        if (!key.Site)
            TellRemoved(bucket, holder, new EventOrigin { Principal = ReplicationPrincipal });
        return new MergeOutcome();
    }

    private MergeOutcome Keep(BucketRow bucket, VersionRow row)
    {
        _changed?.Kept(bucket, row);
        return new MergeOutcome { Merged = Merged.Kept };
    }

    private void Adopt(BucketRow bucket, VersionRow row)
    {
        if (_rows.Inlet(bucket.Id, _head!) is { InboundTombstones: > 0 } inlet && _command.MergeOffer is null)
            Mourn(inlet, _head!, row, isDeletion: false);
        if (!_head!.Site)
            (row.Replica, row.Expired) = (true, false);
    }

    private void TellMerged(BucketRow bucket, VersionRow row)
    {
        if (_head!.Site || (bucket.Notifications is null && _rows.Listeners is not { Any: true })
            || !row.Position.Equals(_rows.Newest(bucket, row.Key)!.Position))
            return;
        string name = row.DeleteMarker ? EventNames.Marker : row.Parts > 0 ? EventNames.Complete : EventNames.Put;
        Tell(bucket, row, new EventOrigin { Principal = ReplicationPrincipal }, null, name);
    }

    // The same version always finds the same upload, so a broken transfer goes on at its next part.
    private ByteString UploadFor(BucketRow bucket, OfferedVersion item)
    {
        if (LinkedUpload(bucket, item.Version) is { } begun)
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
        return Create(new CreateUpload { Bucket = bucket.Name, Upload = upload }).UploadId;
    }

    private UploadRow? LinkedUpload(BucketRow bucket, VersionRow row)
        => _rows.Page(KeySchema.OpenUpload(bucket.Id, row.Key, []), [], int.MaxValue)
            .Select(one => _rows.Upload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(one.Key)))!)
            .FirstOrDefault(upload => row.Position.Equals(upload.Linked));

    private static MergeOutcome Another() => Refused(ReplicationFaultKind.Conflict, "The target has another version with this id.");

    private static MergeOutcome NotEnded()
        => Refused(ReplicationFaultKind.Locked, "By the clock of the target, the retention has not ended yet. Check both clocks.");

    private static MergeOutcome Refused(ReplicationFaultKind fault, string why)
        => new() { Merged = Merged.Refused, Error = ReplicationError.Of(fault, why) };
}
