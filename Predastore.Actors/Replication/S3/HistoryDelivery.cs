using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// To a bucket with versioning. The versions go oldest first. If an older one lands last, the current one goes again before any
/// row of the key is settled.
/// </summary>
internal sealed class HistoryDelivery(S3TargetKey key) : KeyDelivery(key)
{
    private const int DoublesMax = 16;

    private readonly CopySearch _search = new(key);

    protected override async Task SendAsync()
    {
        await AddUnwalkedAsync().ConfigureAwait(false);
        Slots.Sort(
            (left, right) => (left.Position.Index, left.Position.Place).CompareTo((right.Position.Index, right.Position.Place)));
        if (Key.LabelOf(Top) is { } label && await OwnerOfAsync(label).ConfigureAwait(false) is { } own)
        {
            Add(own);
            TakeTop(own, label);
        }

        if (Top is { DeleteMarker: true } && !await IsKnownAsync(Top.ForeignId).ConfigureAwait(false))
            await TakeTopMarkerAsync(Top.ForeignId).ConfigureAwait(false);

        Slot? below = null, failed = null;
        foreach (Slot slot in Slots.Where(slot => !slot.IsLeft))
        {
            try
            {
                if (failed is not null && slot is { Version: not null, HasCopy: false })
                    throw Waits(failed);
                await SendAsync(slot, below).ConfigureAwait(false);
            }
            catch (S3TargetRefusalException refusal)
            {
                Fail(slot, refusal);
                bool mayHeal = !refusal.IsStale && refusal.Error.Fault != ReplicationFaultKind.Unsupported;
                if (mayHeal && HoldsBack(slot))
                    failed ??= slot;
            }

            below = slot.HasCopy ? slot : below;
        }

        if (!HasMore)
            await RestoreCurrentAsync().ConfigureAwait(false);
    }

    private static S3TargetRefusalException Waits(Slot failed)
        => new(failed.Error!.Fault, $"It waits for the older version {VersionId.Format(failed.Version!)}. {failed.Error.Text}");

    private static bool HoldsBack(Slot slot)
        => slot is { Version: not null, HasCopy: false } && (slot.Row.Backlog?.Tries ?? 0) < TriesInOrder;

    private static bool MayBeOfEarlierLink(Slot slot) => slot is { Version: not null, Row.Backlog: null or { Again: > 0 } };

    // The current version may have gone again without being due, but only while an older one or a deletion is.
    private async Task<Slot?> OwnerOfAsync(CopyLabel label)
        => Slots.Find(slot => label.IsNull ? slot.Name is null : label.Stamp.Equals(slot.Name))
            ?? (Slots.Exists(slot => Stamp.IsBelow(slot.Position, label.Stamp) || slot is { Removed: not null } or { Name: null })
                && await NewestCopiedAsync().ConfigureAwait(false) is { } newest && newest.Position.Equals(label.Stamp)
                    ? newest
                    : null);

    // A kill may have come between the write of the current version there and the note of it here.
    private void TakeTop(Slot slot, CopyLabel label)
    {
        // Whoever has changed a replica may have kept its label, so finding that is no repair.
        bool rewrites = slot.Copy.Rewrite;
        if (!slot.Ids.Contains(Top!.ForeignId) && (slot.Copy.Position is not { } known || !Stamp.IsBelow(label.Stamp, known)))
            slot.Take(label.Stamp, new S3TargetVersion(Top.ForeignId, Top.Etag), Erases(slot));
        slot.Copy.Rewrite = rewrites;
    }

    // Likewise for a marker, which has no label. It needs a row before anything covers it, or it would outlast its deletion here.
    // It is the next marker in the order, a null marker that was replaced since, or the current marker that went again.
    private async Task TakeTopMarkerAsync(string id)
    {
        Slot? below = null;
        foreach (Slot slot in Slots)
        {
            if (slot is { IsMarker: true, WasSent: false })
                await LookForAsync(slot, below).ConfigureAwait(false);
            if (slot.Ids.Contains(id))
                return;
            if (!slot.WasSent && HoldsBack(slot))
                break;
            below = slot.HasCopy ? slot : below;
        }

        // This link writes only on top of what it knows. The history of an earlier link is matched from its beginning.
        if (Slots.Exists(slot => slot is { IsMarker: true, WasSent: false } && MayBeOfEarlierLink(slot))
            && await _search.BelowAsync(id).ConfigureAwait(false) is { } under
            && !await IsKnownAsync(under).ConfigureAwait(false))
            return;
        if (Slots.Find(MayHaveReplaced) is { } replacing)
            replacing.Copy.Replaced.Add(id);
        else
            await TakeRepeatedMarkerAsync(id).ConfigureAwait(false);
    }

    private async Task TakeRepeatedMarkerAsync(string id)
    {
        Slot? newest = await NewestCopiedAsync().ConfigureAwait(false);
        if (Slots.FindLast(slot => slot is { IsMarker: true, WasSent: true }) is { } last
            && (newest is null || Stamp.IsBelow(newest.Position, last.Position)))
            newest = last;
        if (newest is not { IsMarker: true })
            return;
        Add(newest);
        newest.Take(newest.Position, new S3TargetVersion(id, ""), erases: false);
    }

    // A marker counts also if the store has made none for it, because the key was hidden there already.
    private ValueTask<Slot?> NewestCopiedAsync() => Key.CoveredAsync().Select(one => SlotOf(one.Row))
        .FirstOrDefaultAsync(slot => slot.WasSent, Link.Cancel);

    // The walk makes versions due newest first, and a new write does not wait for it.
    private async Task AddUnwalkedAsync()
    {
        if (Link.View.Link is not { Scanning: true } link || link.ScanCursor.Span.SequenceCompareTo(Key.End.Span) >= 0)
            return;
        var oldest = new Queue<Slot>();
        Position newest = Slots.MaxBy(slot => slot.Position.Index)!.Position;
        HashSet<Position> read = [.. Slots.Select(slot => slot.Position)];
        await foreach ((BacklogVersion row, ReplicationStreamRow now) in Key.CoveredAsync().ConfigureAwait(false))
        {
            // The walk or a client may have made it due since the slots were read.
            if (new Slot(row) is { HasCopy: false } slot && !read.Contains(slot.Position) && Stamp.IsBelow(slot.Position, newest)
                && !IsTooNew(row, now) && VersionUpload.CanSend(row.Version))
                oldest.Enqueue(slot);
            if (oldest.Count > SlotsMax)
                (_, HasMore, newest) = (oldest.Dequeue(), true, oldest.Peek().Position);
        }

        Slots.RemoveAll(slot => Stamp.IsBelow(newest, slot.Position));
        Slots.AddRange(oldest);
    }

    private async Task SendAsync(Slot slot, Slot? below)
    {
        if (!slot.WasSent)
            await LookForAsync(slot, below).ConfigureAwait(false);

        var fields = new CopyFields(Key, slot);
        if (slot.Version is not null
            && !(slot is { HasCopy: true, Copy.Rewrite: false } && await fields.TryUpdateAsync(Top).ConfigureAwait(false)))
            await PutAsync(slot).ConfigureAwait(false);
        await VersionUpload.AbortAsync(Key, slot).ConfigureAwait(false);

        List<string> ids = [.. slot.Copy.Replaced];
        if (slot.Removed is { } gone && slot.Copy.Position is { } copied && !Stamp.IsBelow(gone.Position, copied))
            ids.AddRange(slot.Ids);

        // A request that came very late may have left a double that no row names.
        for (int round = 0; ids.Count > 0 && round < DoublesMax; round++)
        {
            try
            {
                foreach (string id in ids)
                    await fields.EraseAsync(id).ConfigureAwait(false);
            }
            finally
            {
                await ReadTopAsync().ConfigureAwait(false);
            }

            bool isDouble = !slot.IsKept && slot.Removed is not null && slot.Removed.Position.Equals(Key.LabelOf(Top)?.Stamp);
            ids = isDouble ? [Top!.ForeignId] : [];
        }

        slot.Copy.Replaced.Clear();
        if (slot.Version is not null)
            await RequireSameKeyAsync().ConfigureAwait(false);
    }

    private async Task LookForAsync(Slot slot, Slot? below)
    {
        if ((slot.Version ?? slot.Removed) is not { } row)
            return;

        // An earlier link to this bucket may have sent what existed before this one.
        bool mayLieBelow = slot.Row.Backlog is not { SlotWasEmpty: true } && (Top is { DeleteMarker: true }
            || (Key.LabelOf(Top) is { } label && Stamp.IsBelow(row.Position, label.Stamp)));
        S3TargetVersion? found = null;
        if (!row.DeleteMarker)
        {
            found = mayLieBelow ? await _search.ObjectAsync(row.Position, slot.Version?.Size).ConfigureAwait(false) : null;
        }
        else
        {
            // A marker has no label. One that no version here accounts for is taken for it.
            string? id = mayLieBelow && MayBeOfEarlierLink(slot)
                ? await _search.MarkerAboveAsync(below?.Copy.Id).ConfigureAwait(false)
                : null;
            if (id is not null && !await IsKnownAsync(id).ConfigureAwait(false))
                found = new S3TargetVersion(id, "");
            else if (Top is { DeleteMarker: true } && !await IsKnownAsync(Top.ForeignId).ConfigureAwait(false))
                found = new S3TargetVersion(Top.ForeignId, "");
        }

        if (found is not null)
            slot.Take(row.Position, found, Erases(slot));
    }

    // True if a null marker may have gone there, for the first time or again, before a client replaced it here.
    private bool MayHaveReplaced(Slot slot) => slot is { Name: null, Row.Backlog: { } due } && Erases(slot)
        && (due.First != due.Last || slot is { WasSent: false, Copy: { Id.Length: > 0, Etag: "" } });

    // With a position, only the copies of older versions count. A version that a client has deleted since the slots were read
    // has only a due row, so those are read last.
    private async Task<bool> IsKnownAsync(string id, Position? below = null)
    {
        return Slots.Exists(Has)
            || await Key.CoveredAsync().Concat(Key.DueAsync()).AnyAsync(one => Has(new Slot(one.Row)), Link.Cancel)
                .ConfigureAwait(false);

        bool Has(Slot slot) => below is null
            ? slot.Ids.Concat(slot.Copy.Replaced).Contains(id)
            : slot.Ids.Contains(id) && Stamp.IsBelow(slot.Copy.Position, below);
    }

    private async Task RestoreCurrentAsync()
    {
        if (Slots.Exists(slot => slot.Row.IsLatest && slot.HasCopy && slot.Copy.Id == Top?.ForeignId))
            return;
        Slot? newest = await NewestCopiedAsync().ConfigureAwait(false);
        if (newest is null || (Top is null ? newest.Version!.DeleteMarker : newest.Ids.Contains(Top.ForeignId)))
            return;

        // What somebody else has written there stays on top, and so does a newer version whose deletion did not go there.
        CopyLabel? label = Key.LabelOf(Top);
        bool isBehind = Top is null || (label is not null && Stamp.IsBelow(label.Stamp, newest.Position))
            || (Top.DeleteMarker && await IsKnownAsync(Top.ForeignId, newest.Position).ConfigureAwait(false));
        Add(newest);
        if (isBehind)
            await PutAsync(newest).ConfigureAwait(false);
        else if (newest.Position.Equals(label?.Stamp))
            TakeTop(newest, label);
    }
}
