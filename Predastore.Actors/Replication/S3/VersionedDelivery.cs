using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Delivers one key to a target bucket with versioning.
/// <para>
/// S3 can only add a version on top, so versions are sent oldest first. Invariant: when the key's backlog entries are
/// acknowledged, the target's current version is the source's. If an older version had to be written last, the current one is
/// written again first, which leaves a duplicate.
/// </para>
/// </summary>
internal sealed class VersionedDelivery(S3TargetKey key) : KeyDelivery(key)
{
    private const int DuplicatesMax = 16;

    private readonly ReplicaSearch _search = new(key);

    protected override async Task SendAsync()
    {
        await AddUnscannedAsync().ConfigureAwait(false);
        Slots.Sort(
            (left, right) => (left.Position.Index, left.Position.Place).CompareTo((right.Position.Index, right.Position.Place)));
        if (Key.LabelOf(Current) is { } label && await OwnerOfAsync(label).ConfigureAwait(false) is { } owner)
        {
            Add(owner);
            AdoptCurrent(owner, label);
        }

        if (Current is { DeleteMarker: true } && !await IsKnownAsync(Current.ForeignId).ConfigureAwait(false))
            await AdoptCurrentMarkerAsync(Current.ForeignId).ConfigureAwait(false);

        await SendInOrderAsync().ConfigureAwait(false);
        if (!HasMore)
            await RestoreCurrentAsync(ownsAnyMarker: false).ConfigureAwait(false);
    }

    protected override async Task UndoLateWriteAsync(bool mayBeDeletion)
    {
        if (Slots.Find(slot => slot.Removes(Key.LabelOf(Current))) is { } removed)
        {
            await new ReplicaFields(Key, removed).DeletePermanentlyAsync(Current!.ForeignId).ConfigureAwait(false);
            await ReadCurrentAsync().ConfigureAwait(false);
        }

        // The duplicate must be on record, or it would survive the deletion of its version.
        Slots.Clear();
        if (Key.LabelOf(Current) is { } label && await Key.CoveredAsync().Select(one => SlotOf(one.Row))
            .FirstOrDefaultAsync(slot => !Stamp.IsBelow(label.Stamp, slot.Position), Context.Cancel).ConfigureAwait(false)
            is { WasSent: true } owner && owner.Position.Equals(label.Stamp))
        {
            Add(owner);
            AdoptCurrent(owner, label);
        }

        if (Current is not null)
            await RestoreCurrentAsync(ownsAnyMarker: mayBeDeletion).ConfigureAwait(false);
    }

    private async Task SendInOrderAsync()
    {
        VersionSlot? below = null, failed = null;
        foreach (VersionSlot slot in Slots.Where(slot => !slot.IsDeferred))
        {
            try
            {
                if (failed is not null && slot is { Version: not null, HasReplica: false })
                    throw BlockedBy(failed);
                await SendAsync(slot, below).ConfigureAwait(false);
            }
            catch (S3TargetRefusalException refusal)
            {
                Fail(slot, refusal);
                bool mayBeTransient = !refusal.IsStale && refusal.Error.Fault != ReplicationFaultKind.Unsupported;
                if (mayBeTransient && BlocksNewer(slot))
                    failed ??= slot;
            }

            if (slot.HasReplica)
                below = slot;
        }
    }

    private static S3TargetRefusalException BlockedBy(VersionSlot failed)
        => new(failed.Error!.Fault, $"It waits for the older version {VersionId.Format(failed.Version!)}. {failed.Error.Text}");

    private static bool BlocksNewer(VersionSlot slot)
        => slot is { Version: not null, HasReplica: false } && (slot.Row.Backlog?.Tries ?? 0) < OrderedAttemptsMax;

    private static bool MayBeFromEarlierStream(VersionSlot slot)
        => slot is { Version: not null, Row.Backlog: null or { IsRequeued: true } };

    // The slot that a label belongs to. The current version may have been rewritten without a backlog entry, but only while an
    // older version or a deletion has one.
    private async Task<VersionSlot?> OwnerOfAsync(ReplicaLabel label)
    {
        if (Slots.Find(slot => label.IsNull ? slot.IsNullSlot : label.Stamp.Equals(slot.Name)) is { } owner)
            return owner;
        if (!Slots.Exists(slot => Stamp.IsBelow(slot.Position, label.Stamp) || slot.Removed is not null || slot.IsNullSlot))
            return null;
        VersionSlot? newest = await NewestSentAsync().ConfigureAwait(false);
        return newest is not null && newest.Position.Equals(label.Stamp) ? newest : null;
    }

    // The source may have crashed between writing the target's current version and recording that write.
    private void AdoptCurrent(VersionSlot slot, ReplicaLabel label)
    {
        // A replica that was changed at the target may have kept its label, so finding the label does not cancel a repair.
        bool rewrites = slot.Replica.Rewrite;
        if (!slot.Ids.Contains(Current!.ForeignId)
            && (slot.Replica.Position is not { } known || !Stamp.IsBelow(label.Stamp, known)))
            slot.RecordWrite(label.Stamp, new S3TargetVersion(Current.ForeignId, Current.Etag), DeletesReplaced(slot));
        slot.Replica.Rewrite = rewrites;
    }

    // Likewise for a delete marker, which has no label. It must be recorded before anything is written on top, or it would
    // survive its deletion at the source. It is the next marker in order, a null marker that has since been replaced, or a
    // rewrite of the current marker.
    private async Task AdoptCurrentMarkerAsync(string id)
    {
        VersionSlot? below = null;
        foreach (VersionSlot slot in Slots)
        {
            if (slot is { IsMarker: true, WasSent: false })
                await FindReplicaAsync(slot, below).ConfigureAwait(false);
            if (slot.Ids.Contains(id))
                return;
            if (!slot.WasSent && BlocksNewer(slot))
                break;
            below = slot.HasReplica ? slot : below;
        }

        // This stream writes only on top of what it knows. The history of an earlier stream is matched from its beginning.
        if (Slots.Exists(slot => slot is { IsMarker: true, WasSent: false } && MayBeFromEarlierStream(slot))
            && await _search.BelowAsync(id).ConfigureAwait(false) is { } under
            && !await IsKnownAsync(under).ConfigureAwait(false))
            return;
        if (Slots.Find(MayHaveReplaced) is { } replacing)
            replacing.Replica.Replaced.Add(id);
        else
            await AdoptRepeatedMarkerAsync(id).ConfigureAwait(false);
    }

    private async Task AdoptRepeatedMarkerAsync(string id)
    {
        VersionSlot? newest = await NewestSentAsync().ConfigureAwait(false);
        if (Slots.FindLast(slot => slot is { IsMarker: true, WasSent: true }) is { } last
            && (newest is null || Stamp.IsBelow(newest.Position, last.Position)))
            newest = last;
        if (newest is not { IsMarker: true })
            return;
        Add(newest);
        newest.RecordWrite(newest.Position, new S3TargetVersion(id, ""), deletesReplaced: false);
    }

    // A delete marker counts as sent even if the target created none because the key was already hidden.
    private ValueTask<VersionSlot?> NewestSentAsync() => Key.CoveredAsync().Select(one => SlotOf(one.Row))
        .FirstOrDefaultAsync(slot => slot.WasSent, Context.Cancel);

    // The scan enqueues versions newest first, and a new write does not wait for it. So older versions that it has not reached
    // are added now, to keep their order.
    private async Task AddUnscannedAsync()
    {
        if (Context.View.Stream is not { Scanning: true } stream || stream.ScanCursor.Span.SequenceCompareTo(Key.End.Span) >= 0)
            return;
        var oldest = new Queue<VersionSlot>();
        Position newest = Slots.MaxBy(slot => slot.Position.Index)!.Position;
        HashSet<Position> read = [.. Slots.Select(slot => slot.Position)];
        await foreach ((BacklogVersion row, ReplicationStreamRow latest) in Key.CoveredAsync().ConfigureAwait(false))
        {
            // The scan or a client may have enqueued it since the slots were read.
            if (new VersionSlot(row) is { HasReplica: false } slot && !read.Contains(slot.Position)
                && Stamp.IsBelow(slot.Position, newest)
                && !IsTooNew(row, latest) && VersionUpload.CanSend(row.Version))
                oldest.Enqueue(slot);
            if (oldest.Count > SlotsMax)
            {
                oldest.Dequeue();
                (HasMore, newest) = (true, oldest.Peek().Position);
            }
        }

        Slots.RemoveAll(slot => Stamp.IsBelow(newest, slot.Position));
        Slots.AddRange(oldest);
    }

    private async Task SendAsync(VersionSlot slot, VersionSlot? below)
    {
        if (!slot.WasSent)
            await FindReplicaAsync(slot, below).ConfigureAwait(false);

        var fields = new ReplicaFields(Key, slot);
        if (slot.Version is not null
            && !(slot is { HasReplica: true, Replica.Rewrite: false } && await fields.TryUpdateAsync(Current)
            .ConfigureAwait(false)))
            await PutAsync(slot).ConfigureAwait(false);
        await VersionUpload.AbortAsync(Key, slot).ConfigureAwait(false);
        await DeleteObsoleteAsync(slot, fields).ConfigureAwait(false);
        if (slot.Version is not null)
            await RequireSameKeyAsync().ConfigureAwait(false);
    }

    // Deletes the replicas of replaced null versions, and those of a version that was deleted permanently.
    private async Task DeleteObsoleteAsync(VersionSlot slot, ReplicaFields fields)
    {
        List<string> ids = [.. slot.Replica.Replaced];
        if (slot.Removed is { } tombstone && slot.Replica.Position is { } sent && !Stamp.IsBelow(tombstone.Position, sent))
            ids.AddRange(slot.Ids);

        // A long-delayed request may have left a duplicate that the source has no record of.
        for (int round = 0; ids.Count > 0 && round < DuplicatesMax; round++)
        {
            try
            {
                foreach (string id in ids)
                    await fields.DeletePermanentlyAsync(id).ConfigureAwait(false);
            }
            finally
            {
                await ReadCurrentAsync().ConfigureAwait(false);
            }

            bool isDuplicate = !slot.IsKeptByLock && slot.Removed is not null
                && slot.Removed.Position.Equals(Key.LabelOf(Current)?.Stamp);
            ids = isDuplicate ? [Current!.ForeignId] : [];
        }

        slot.Replica.Replaced.Clear();
    }

    private async Task FindReplicaAsync(VersionSlot slot, VersionSlot? below)
    {
        if ((slot.Version ?? slot.Removed) is not { } row)
            return;

        // An earlier stream to this bucket may have sent versions that predate this stream.
        bool mayLieBelow = slot.Row.Backlog is not { SlotWasEmpty: true } && (Current is { DeleteMarker: true }
            || (Key.LabelOf(Current) is { } label && Stamp.IsBelow(row.Position, label.Stamp)));
        S3TargetVersion? found = null;
        if (!row.DeleteMarker)
        {
            found = mayLieBelow ? await _search.ObjectAsync(row.Position, slot.Version?.Size).ConfigureAwait(false) : null;
        }
        else
        {
            // A delete marker has no label. One that no version of the source accounts for is taken to be its replica.
            string? id = mayLieBelow && MayBeFromEarlierStream(slot)
                ? await _search.MarkerAboveAsync(below?.Replica.Id).ConfigureAwait(false)
                : null;
            if (id is not null && !await IsKnownAsync(id).ConfigureAwait(false))
                found = new S3TargetVersion(id, "");
            else if (Current is { DeleteMarker: true } && !await IsKnownAsync(Current.ForeignId).ConfigureAwait(false))
                found = new S3TargetVersion(Current.ForeignId, "");
        }

        if (found is not null)
            slot.RecordWrite(row.Position, found, DeletesReplaced(slot));
    }

    // True if a null delete marker may have been sent or resent before a client of the source replaced it.
    private bool MayHaveReplaced(VersionSlot slot)
        => slot is { IsNullSlot: true, Row.Backlog: { } entry } && DeletesReplaced(slot)
        && (entry.First != entry.Last || slot is { WasSent: false, Replica: { Id.Length: > 0, Etag: "" } });

    // With a position, only replicas of older versions count. A version that a client has deleted since the slots were read has
    // only a backlog entry, so the backlog is read last.
    private async Task<bool> IsKnownAsync(string id, Position? below = null)
    {
        return Slots.Exists(Has)
            || await Key.CoveredAsync().Concat(Key.BacklogAsync()).AnyAsync(one => Has(new VersionSlot(one.Row)), Context.Cancel)
                .ConfigureAwait(false);

        bool Has(VersionSlot slot) => below is null
            ? slot.Ids.Concat(slot.Replica.Replaced).Contains(id)
            : slot.Ids.Contains(id) && Stamp.IsBelow(slot.Replica.Position, below);
    }

    private async Task RestoreCurrentAsync(bool ownsAnyMarker)
    {
        if (Slots.Exists(slot => slot.Row.IsLatest && slot.HasReplica && slot.Replica.Id == Current?.ForeignId))
            return;
        VersionSlot? newest = await NewestSentAsync().ConfigureAwait(false);
        if (newest is null || (Current is null ? newest.Version!.DeleteMarker : newest.Ids.Contains(Current.ForeignId)))
            return;

        // A version that another writer has put on top stays current, and so does a newer one whose deletion was not replicated.
        ReplicaLabel? label = Key.LabelOf(Current);
        bool isBehind = Current is null || (label is not null && Stamp.IsBelow(label.Stamp, newest.Position))
            || (Current.DeleteMarker && ownsAnyMarker && !newest.IsMarker)
            || (Current.DeleteMarker && await IsKnownAsync(Current.ForeignId, newest.Position).ConfigureAwait(false));
        Add(newest);
        if (isBehind)
            await PutAsync(newest).ConfigureAwait(false);
        else if (newest.Position.Equals(label?.Stamp))
            AdoptCurrent(newest, label);
    }
}
