using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// What links owe. A change of a version is marked in its own batch, so none is ever lost. A link has at most one due row for
/// each slot, and each due row has one entry in the order of its first change.
/// </content>
internal sealed partial class CommandApplier
{
    // The links that this command has read. They are stored once, at its end.
    private Dictionary<ulong, ReplicationStreamRow>? _links;

    private bool IsOfLifecycle => _command.DeleteVersions?.Origin?.Cause == EventCause.Lifecycle;

    private ReplicationStreamRow LinkOf(ulong id)
    {
        _links ??= [];
        return _links.TryGetValue(id, out ReplicationStreamRow? link) ? link : _links[id] = _rows.Link(id)!;
    }

    // The order does not matter, because the overlay sorts.
    private void StoreLinks()
    {
        foreach (ReplicationStreamRow link in _links!.Values)
            _rows.Put(KeySchema.OfLink(KeySchema.LinkTable, link.Id), link);
    }

    // What a move imports is left to the walk that follows the move.
    private IEnumerable<BucketLink> LinksFor(BucketRow bucket, VersionRow row)
        => bucket.Links.Count == 0 || (bucket.Move is not null && Stamp.IsImported(row.Position))
            ? []
            : bucket.Links.Where(Marks);

    private void MarkNew(BucketRow bucket, VersionRow row, VersionRow? replaced)
    {
        bool replaces = replaced is not null;
        if (_command.CompleteUpload is not null && Planted.Has(PlantedBug.CompleteNotDue))
            return;
        foreach (BucketLink link in LinksFor(bucket, row))
        {
            // The new version may be deleted before a rule fits again, and nothing else would then tell of the replica.
            if (replaced is not null)
                Hold(link, replaced, isGone: true);
            if (link.Fits(row))
                Owe(LinkOf(link.Id), row, isBorn: !replaces || Planted.Has(PlantedBug.ReplacedNullForgotten));
            else if (replaces)
                Withdraw(LinkOf(link.Id), row);
        }
    }

    private void MarkChanged(BucketRow bucket, VersionRow before, VersionRow row)
    {
        // The rule of a bucket's link decides the storage class of its copies.
        bool isTransition = _command.UpdateVersion is { HasStorageClass: true };
        foreach (BucketLink link in LinksFor(bucket, row))
        {
            bool isSent = _rows.Covers(link, before) || _rows.Covers(link, row)
                || _rows.Backlog(link.Id, row.Key, row.Slot) is { Live: true };
            if (isSent && (link.Site || !isTransition))
                Owe(LinkOf(link.Id), row, isBorn: false);
            else if (!before.Tags.Equals(row.Tags))
                Hold(link, before, isGone: false);
        }
    }

    private void MarkGone(BucketRow bucket, VersionRow row)
    {
        VersionRow? tombstone = null;
        foreach (BucketLink link in LinksFor(bucket, row))
        {
            ReplicationStreamRow state = LinkOf(link.Id);
            BacklogEntry? due = _rows.Backlog(link.Id, row.Key, row.Slot);
            bool wasNeverSent = due is { SlotWasEmpty: true }
                && (due.First > state.Taken || Planted.Has(PlantedBug.TakenVersionForgotten));
            if (!wasNeverSent)
                Hold(link, row, isGone: true);
            if ((wasNeverSent && !Planted.Has(PlantedBug.UnsentVersionRemembered)) || !SendsDeletion(link, row))
            {
                Withdraw(state, row);
                continue;
            }

            // Its replica may have missed changes under earlier rules, and the walk will not find the version any more.
            if (link.History.Count > 0 && state.Awaits(row) && HasRuleHistory)
                OweAgain(state, row);
            Change(state, row, one => (one.Live, one.Size, one.Removed) = (false, 0, tombstone ??= TombstoneOf(row)));
        }
    }

    private void Hold(BucketLink link, VersionRow row, bool isGone)
    {
        if (link.History.Count == 0 || !HasRuleHistory)
            return;
        var held = new HeldChanges(_rows, LinkOf(link.Id));
        if (link.HasLeftBehind(row, deletes: isGone) && !(isGone && (IsOfLifecycle || !_rows.Remote(link.Remote)!.Deletes)))
        {
            VersionRow version = new(isGone ? TombstoneOf(row) : row.Name()) { Tags = { row.Tags }, Expired = row.Expired };
            held.Put(new HeldChange { Version = version, Gone = isGone, SinceMs = TimeMs });
        }
        else if (isGone && held.Of(row) is { Gone: false } outdated)
        {
            held.Remove(outdated);
        }
    }

    private bool SendsDeletion(BucketLink link, VersionRow row) => link.Site
        || (!IsOfLifecycle && link.Fits(row) && link.RuleOf(row)!.Deletes && _rows.Remote(link.Remote)!.Deletes);

    // It carries the lock fields. Else "hold off, then delete" would arrive as the deletion of a held version.
    private VersionRow TombstoneOf(VersionRow row)
    {
        var tombstone = new VersionRow(row.Name()) { DeleteMarker = row.DeleteMarker, Parts = row.Parts };
        if (Planted.Has(PlantedBug.TombstoneWithoutLocks))
            return tombstone;
        bool isBypass = ObjectLocking.Holds(row, ExpiryTimeMs, bypassGovernance: false);
        (tombstone.Retention, tombstone.LegalHoldKnown) = (isBypass ? null : row.Retention, row.LegalHoldKnown);
        if (isBypass || row.Stamps is not null)
        {
            tombstone.Stamps = new FieldStamps
            {
                LegalHold = row.Stamps?.LegalHold,
                Retention = isBypass ? NextStamp() : row.Stamps!.Retention,
            };
        }

        return tombstone;
    }

    private void Owe(ReplicationStreamRow link, VersionRow row, bool isBorn) => Change(link, row, due =>
    {
        due.SlotWasEmpty |= isBorn && due.First == due.Last;
        (due.Live, due.Size, due.Removed) = (true, row.Size, row.IsNull ? due.Removed : null);
    });

    // The row keeps its place in the order. Else a key that changes all the time would starve unseen.
    private void Change(ReplicationStreamRow link, VersionRow row, Action<BacklogEntry> change)
    {
        BacklogEntry? before = _rows.Backlog(link.Id, row.Key, row.Slot);
        BacklogEntry due = before?.Clone()
            ?? new BacklogEntry { Key = row.Key, Slot = row.Slot, First = link.Changes + 1, SinceMs = long.MaxValue };
        (due.Last, due.NextMs) = (++link.Changes, 0);
        due.SinceMs = Math.Max(0, Planted.Has(PlantedBug.DueRowMovedBack) ? TimeMs : Math.Min(due.SinceMs, TimeMs));
        change(due);
        SetDue(link, before, due);
    }

    // The version in the slot is not to be sent. An earlier deletion still is.
    private void Withdraw(ReplicationStreamRow link, VersionRow row)
    {
        BacklogEntry? due = _rows.Backlog(link.Id, row.Key, row.Slot);
        if (due?.Removed is not null)
        {
            Change(link, row, one => (one.Live, one.Size) = (false, 0));
            return;
        }

        SetDue(link, due, null);
        if (new HeldChanges(_rows, link).Of(row) is null)
            SetCopy(link, row.Key, row.Slot, null);
    }

    private void SetDue(ReplicationStreamRow link, BacklogEntry? before, BacklogEntry? due)
    {
        if ((due ?? before) is not { } any)
            return;
        byte[] key = KeySchema.Slot(KeySchema.BacklogTable, link.Id, any.Key, any.Slot);
        bool moves = before is null || due is null || before.SinceMs != due.SinceMs || before.Tries > 0 != due.Tries > 0;
        if (before is not null)
        {
            Count(link, before, -1);
            if (moves)
                _rows.Delete(KeySchema.BacklogInOrder(link.Id, before));
        }

        if (due is null)
        {
            _rows.Delete(key);
            return;
        }

        if (due.Tries > 0)
            link.FailingSinceMs = link.Failing > 0 ? Math.Min(link.FailingSinceMs, due.SinceMs) : due.SinceMs;
        else
            link.WaitingSinceMs = link.Backlog > link.Failing ? Math.Min(link.WaitingSinceMs, due.SinceMs) : due.SinceMs;
        Count(link, due, 1);
        _rows.Put(key, due);
        if (moves)
            _rows.PutRaw(KeySchema.BacklogInOrder(link.Id, due), key);
    }

    private static void Count(ReplicationStreamRow link, BacklogEntry due, int sign)
    {
        link.Backlog += sign;
        link.BacklogBytes += sign < 0 && Planted.Has(PlantedBug.DueBytesOnlyGrow) ? 0 : sign * (long)due.Size;
        link.Failing += due.Tries > 0 ? sign : 0;
        link.Again += due.Again > 0 ? sign : 0;
    }

    private void SetCopy(ReplicationStreamRow link, string key, Position? slot, S3Replica? copy)
    {
        DegradedReplicas.Note(_rows, link, key, slot, copy);
        byte[] at = KeySchema.Slot(KeySchema.ForeignCopyTable, link.Id, key, slot);
        if (copy is not null && copy.CalculateSize() > 0)
            _rows.Put(at, copy);
        else if (_rows.View.Get(at) is not null)
            _rows.Delete(at);
    }

    // Lifecycle must not remove what a link has not sent, nor a marker that hides versions which are still on their way here.
    private bool WaitsForLinks(BucketRow bucket, VersionRow? row)
    {
        if (row is null || !IsOfLifecycle)
            return false;
        if (bucket.Links.Any(link => !link.Site && IsPending(link)) && !Planted.Has(PlantedBug.PendingVersionExpired))
            return true;
        return row is { DeleteMarker: true, Replica: true } && !Planted.Has(PlantedBug.LinkedMarkerExpiredEarly)
            && _rows.InboundStreams(bucket.Id).Exists(inlet => inlet.UntilMs <= row.ModifiedMs);

        bool IsPending(BucketLink link)
            => _rows.Backlog(link.Id, row.Key, row.Slot) is { Live: true }
                || (_rows.Covers(link, row) && _rows.Link(link.Id)!.Awaits(row));
    }
}
