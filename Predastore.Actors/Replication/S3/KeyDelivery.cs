using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Sends what is due of one key. The cluster stores each copy before the next version is written. So after a kill only the
/// current version of the store can be unknown here, and its label tells what it is. Not thread-safe.
/// </summary>
internal abstract class KeyDelivery(S3TargetKey key)
{
    /// <summary>A version that has failed fewer times holds the newer ones of its key back.</summary>
    protected const int TriesInOrder = 3;

    /// <summary>Of one delivery. The other rows of the key stay due.</summary>
    protected const int SlotsMax = 256;

    private const int ReadsMax = 3;

    private readonly KeyAliases _aliases = new(key);
    private Collision? _collision;

    protected S3TargetKey Key => key;

    protected S3TargetPair Link => key.Link;

    /// <summary>Oldest first.</summary>
    protected List<Slot> Slots { get; } = [];

    /// <summary>True if newer rows wait for the next delivery.</summary>
    protected bool HasMore { get; set; }

    /// <summary>The current version or marker of the store; null also if it belongs to another key.</summary>
    protected VersionRow? Top { get; set; }

    /// <param name="asked">The rows that the sender has read. The key may have more.</param>
    public async Task<IReadOnlyList<AcknowledgedEntry>> RunAsync(IEnumerable<BacklogVersion> asked)
    {
        HashSet<ulong> firsts = [.. asked.Select(row => row.Backlog.First)];
        for (int reads = 1; !await TryReadAsync(firsts).ConfigureAwait(false) && reads < ReadsMax; reads++)
            await Link.ChangeAsync(new ChangeLink { Take = true }).ConfigureAwait(false);
        try
        {
            if (Slots.Count > 0)
            {
                await ReadTopAsync().ConfigureAwait(false);
                await SendAsync().ConfigureAwait(false);
            }
        }
        catch (S3TargetRefusalException refusal)
        {
            // The current object is wrong there, so no row of the key has arrived.
            foreach (Slot slot in Slots.Where(slot => slot.Error is null))
                Fail(slot, refusal);
        }

        return Reports(settles: true);
    }

    protected static void Fail(Slot slot, S3TargetRefusalException refusal)
        => (slot.Error, slot.IsLeft) = (refusal.Error, slot.IsLeft || refusal.IsStale);

    /// <summary>Such a version leaves no row if it is deleted, so its copy would stay for ever.</summary>
    protected static bool IsTooNew(BacklogVersion row, ReplicationStreamRow link) => row.Backlog is { SlotWasEmpty: true } due && due.First > link.Taken;

    protected abstract Task SendAsync();

    /// <summary>The slot of a version that the link covers. It is one of <see cref="Slots"/> if it is due.</summary>
    protected Slot SlotOf(BacklogVersion row)
        => Slots.Find(slot => row.Version.Position.Equals(slot.Version?.Position)) ?? new Slot(row) { IsLeft = true };

    protected void Add(Slot slot)
    {
        if (!Slots.Contains(slot))
            Slots.Add(slot);
    }

    /// <summary>True if the copy of an earlier null version goes when this slot has a new one.</summary>
    protected bool Erases(Slot slot) => Link.State.HasVersions
        && (slot.Removed is not null
            || (Link.View.Remote.Deletes && slot.Version is { } row && Link.View.RuleOf(row)?.Deletes == true));

    protected async Task ReadTopAsync()
    {
        VersionRow? top = await key.HeadAsync().ConfigureAwait(false);
        _collision = await _aliases.CollisionAsync(top, Slots).ConfigureAwait(false);
        Top = _collision is null ? top : null;
    }

    /// <summary>Throws if the target stores this key under another one. A replica there does not count as arrived.</summary>
    protected async Task RequireSameKeyAsync()
    {
        if (await _aliases.RenamingAsync().ConfigureAwait(false) is { } refusal)
            throw refusal;
    }

    /// <summary>Writes the version of a slot on top.</summary>
    protected async Task PutAsync(Slot slot)
    {
        VersionRow version = slot.Version!;
        if (_collision?.Refusal is { } refusal)
            throw refusal;
        await RequireSameKeyAsync().ConfigureAwait(false);
        await StoreCopiesAsync().ConfigureAwait(false);
        if (version.DeleteMarker)
        {
            string id = await Link.Other.DeleteAsync(key.Name(), bypasses: false, Link.Cancel).ConfigureAwait(false);
            slot.Take(version.Position, new S3TargetVersion(id, ""), Erases(slot));
            if (id.Length > 0)
                Top = new VersionRow { DeleteMarker = true, ForeignId = id };
            else
                await ReadTopAsync().ConfigureAwait(false);
            return;
        }

        var upload = new VersionUpload(key, slot, StoreCopiesAsync);
        slot.Take(version.Position, await upload.RunAsync().ConfigureAwait(false), Erases(slot));
        slot.NoteDropped(Link, upload.Dropped);
        var label = new Attributes { UserMetadata = { CopyLabel.EntriesFor(version, Link.Source, LabelForm.IdOnly) } };
        Top = new VersionRow { ForeignId = slot.Copy.Id, Attributes = label };
        if (upload.WasResumed)
        {
            // The upload has the tags and locks of its beginning, and AWS orders it by that time too.
            await new CopyFields(key, slot).TryUpdateAsync(null).ConfigureAwait(false);
            await ReadTopAsync().ConfigureAwait(false);
        }

        slot.TakeFields();
    }

    private Task StoreCopiesAsync() => Link.StoreAsync(Reports(settles: false));

    private List<AcknowledgedEntry> Reports(bool settles)
        => [.. Slots.Select(slot => slot.Report(Link.View, key.Key, settles)).OfType<AcknowledgedEntry>()];

    // False if a version that is too new lies below one that would go. An old row of the null version may name the newest write.
    private async Task<bool> TryReadAsync(HashSet<ulong> asked)
    {
        Slots.Clear();
        HasMore = false;
        Position? skipped = null;
        int taken = 0;
        await foreach ((BacklogVersion row, ReplicationStreamRow link) in key.DueAsync().ConfigureAwait(false))
        {
            bool isAsked = asked.Contains(row.Backlog.First);
            if (!isAsked && IsTooNew(row, link))
            {
                if (row.Version?.Position is { } at && (skipped is null || Stamp.IsBelow(at, skipped)))
                    skipped = at;
                continue;
            }

            if (HasMore = taken == SlotsMax || Slots.Count == S3TargetKey.VersionsMax)
                break;

            bool rests = !isAsked && row.Backlog.Tries >= TriesInOrder && row.Backlog.NextMs > Link.NowMs;
            if (rests)
                row.Version?.ClearData();
            else
                taken++;
            Slots.Add(new Slot(row) { IsLeft = rests });
        }

        // The row of the null version comes first, whatever its position is.
        if (HasMore && Slots is [{ Name: null } first, .., var last] && Stamp.IsBelow(last.Position, first.Position))
            Slots.RemoveAt(0);
        return skipped is null || !Slots.Exists(slot => Stamp.IsBelow(skipped, slot.Position));
    }
}
