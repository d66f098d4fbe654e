using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Delivers the backlog entries of one key to a third-party S3 target.
/// <para>
/// A PUT is not idempotent: repeating it adds a version. So the source records each replica before it writes the next one. After
/// a crash, only the target's current version can be unrecorded, and its <see cref="ReplicaLabel"/> identifies it. Not
/// thread-safe.
/// </para>
/// </summary>
internal abstract class KeyDelivery(S3TargetKey key)
{
    /// <summary>Until a version has failed this often, it blocks the newer versions of its key, to keep their order.</summary>
    protected const int OrderedAttemptsMax = 3;

    /// <summary>The limit for one delivery. Further entries of the key stay in the backlog.</summary>
    protected const int SlotsMax = 256;

    private const int ReadsMax = 3;

    private readonly KeyAliases _aliases = new(key);
    private Collision? _collision;

    protected S3TargetKey Key => key;

    protected S3TargetContext Context => key.Context;

    /// <summary>Oldest first.</summary>
    protected List<VersionSlot> Slots { get; } = [];

    /// <summary>True if newer entries wait for the next delivery.</summary>
    protected bool HasMore { get; set; }

    /// <summary>The target's current version or delete marker; null if there is none, or if it belongs to another key.</summary>
    protected VersionRow? Current { get; set; }

    /// <param name="requested">The entries that the worker has read. The key may have more.</param>
    public async Task<IReadOnlyList<AcknowledgedEntry>> RunAsync(IEnumerable<BacklogVersion> requested)
    {
        HashSet<ulong> requestedFirsts = [.. requested.Select(row => row.Backlog.First)];
        for (int reads = 1; !await TryReadSlotsAsync(requestedFirsts).ConfigureAwait(false) && reads < ReadsMax; reads++)
            await Context.ChangeAsync(new ChangeLink { Take = true }).ConfigureAwait(false);
        try
        {
            if (Slots.Count > 0)
            {
                Context.LateWrites.OnSending(key, Slots);
                await ReadCurrentAsync().ConfigureAwait(false);
                await SendAsync().ConfigureAwait(false);
            }
        }
        catch (S3TargetRefusalException refusal)
        {
            // The target's current object is wrong, so no entry of the key counts as replicated.
            foreach (VersionSlot slot in Slots.Where(slot => slot.Error is null))
                Fail(slot, refusal);
        }

        List<AcknowledgedEntry> results =
            [.. Slots.Select(slot => slot.FlushResult(Context.View, key.Key)).OfType<AcknowledgedEntry>()];
        results.FirstOrDefault()?.Watch = Context.LateWrites.RowOf(key);
        return results;
    }

    /// <summary>Makes the newest version current again, if a late request has landed on top of it.</summary>
    public async Task RecheckAsync(LateWrites.Watch watch)
    {
        // Until an entry is acknowledged, the record of its replica may be missing.
        long startedAt = Context.Time.GetTimestamp();
        if (!await key.BacklogAsync().AnyAsync(Context.Cancel).ConfigureAwait(false))
        {
            Slots.AddRange(watch.Row.Tombstones.Select(entry => new VersionSlot(new BacklogVersion { Backlog = entry })));
            try
            {
                await ReadCurrentAsync().ConfigureAwait(false);
                await UndoLateWriteAsync(watch.Row.MayDelete).ConfigureAwait(false);
            }
            catch (S3TargetRefusalException refusal)
            {
                // One key must not stop the stream. A comparison names it if it is wrong.
                watch.Row.IsOvertaken = refusal.IsStale || refusal.Error.Fault == ReplicationFaultKind.Unreachable;
                if (!watch.Row.IsOvertaken && Context.View.Stream is { Check: null, State: ReplicationStreamState.Active })
                    await Context.ChangeAsync(new ChangeLink { Check = new StreamComparison() }).ConfigureAwait(false);
            }

            await SaveReplicasAsync().ConfigureAwait(false);
        }

        watch.CheckedAt = startedAt;
    }

    protected static void Fail(VersionSlot slot, S3TargetRefusalException refusal)
        => (slot.Error, slot.IsDeferred) = (refusal.Error, slot.IsDeferred || refusal.IsStale);

    /// <summary>Deleting such a version leaves no backlog entry, so a replica of it would never be deleted.</summary>
    protected static bool IsTooNew(BacklogVersion row, ReplicationStreamRow stream)
        => row.Backlog?.IsUnknownToTarget(stream) == true;

    protected abstract Task SendAsync();

    /// <summary>Runs with the permanent deletions that have been sent in <see cref="Slots"/>.</summary>
    /// <param name="mayBeDeletion">True if the late request may have deleted the current object.</param>
    protected abstract Task UndoLateWriteAsync(bool mayBeDeletion);

    /// <summary>Deletes the current object, for a delete marker or a tombstone. Returns the id of the target's marker.</summary>
    protected Task<string> DeleteCurrentAsync(Position version) => WatchAsync(
        Context.Client.DeleteAsync(key.Name(), bypassGovernance: false, Context.Cancel), version, isDeletion: true);

    /// <summary>
    /// The slot of a version that the stream covers. It is one of <see cref="Slots"/> if it has a backlog entry.
    /// </summary>
    protected VersionSlot SlotOf(BacklogVersion row)
        => Slots.Find(slot => row.Version.Position.Equals(slot.Version?.Position)) ?? new VersionSlot(row) { IsDeferred = true };

    protected void Add(VersionSlot slot)
    {
        if (!Slots.Contains(slot))
            Slots.Add(slot);
    }

    /// <summary>True if the replica of an earlier null version is deleted once this slot has a new one.</summary>
    protected bool DeletesReplaced(VersionSlot slot) => Context.TargetBucket.HasVersions
        && (slot.Removed is not null
            || (Context.View.Remote.Deletes && slot.Version is { } row && Context.View.RuleOf(row)?.Deletes == true));

    protected async Task ReadCurrentAsync()
    {
        VersionRow? current = await key.HeadAsync().ConfigureAwait(false);
        _collision = await _aliases.CollisionAsync(current, Slots).ConfigureAwait(false);
        Current = _collision is null ? current : null;
    }

    /// <summary>Throws if the target stores this key under another one. Such a replica does not count as replicated.</summary>
    protected async Task RequireSameKeyAsync()
    {
        if (await _aliases.RenamingAsync().ConfigureAwait(false) is { } refusal)
            throw refusal;
    }

    /// <summary>Writes the version of a slot, which becomes the target's current version.</summary>
    protected async Task PutAsync(VersionSlot slot)
    {
        VersionRow version = slot.Version!;
        if (_collision?.Refusal is { } refusal)
            throw refusal;
        await RequireSameKeyAsync().ConfigureAwait(false);
        await SaveReplicasAsync().ConfigureAwait(false);
        if (version.DeleteMarker)
        {
            string id = await DeleteCurrentAsync(version.Position).ConfigureAwait(false);
            slot.RecordWrite(version.Position, new S3TargetVersion(id, ""), DeletesReplaced(slot));
            if (id.Length > 0)
                Current = new VersionRow { DeleteMarker = true, ForeignId = id };
            else
                await ReadCurrentAsync().ConfigureAwait(false);
            return;
        }

        // The object of another key has no ETag that this one could name.
        var condition = new WriteCondition(key, _collision is null ? Current : new VersionRow());
        var upload = new VersionUpload(key, slot, SaveReplicasAsync, condition);
        S3TargetVersion written = await WatchAsync(upload.RunAsync(), version.Position, isDeletion: false).ConfigureAwait(false);
        slot.RecordWrite(version.Position, written, DeletesReplaced(slot));
        slot.RecordDropped(Context, upload.Dropped);
        var label = new Attributes { UserMetadata = { ReplicaLabel.EntriesFor(version, Context.SourceId, LabelForm.IdOnly) } };
        Current = new VersionRow { ForeignId = written.Id, Etag = written.Etag, Attributes = label };
        if (upload.WasResumed)
        {
            // A resumed upload has the tags and locks from when it was created, and AWS orders it by that time too.
            await new ReplicaFields(key, slot).TryUpdateAsync(null).ConfigureAwait(false);
            await ReadCurrentAsync().ConfigureAwait(false);
        }

        slot.RecordFields();
    }

    private async Task<T> WatchAsync<T>(Task<T> write, Position version, bool isDeletion)
    {
        try
        {
            return await write.ConfigureAwait(false);
        }
        catch (Exception error) when (error is not S3TargetRefusalException { Error.Fault: not ReplicationFaultKind.Unreachable })
        {
            Context.LateWrites.OnUnknownOutcome(key, version, isDeletion);
            throw;
        }
    }

    private Task SaveReplicasAsync()
        => Context.StoreAsync([.. Slots.Select(slot => slot.FlushReplica(key.Key)).OfType<AcknowledgedEntry>()]);

    // False if a version that is too new to send precedes one that would be sent. An old entry of the null version may refer to
    // the newest write.
    private async Task<bool> TryReadSlotsAsync(HashSet<ulong> requested)
    {
        Slots.Clear();
        HasMore = false;
        Position? skipped = null;
        int taken = 0;
        await foreach ((BacklogVersion row, ReplicationStreamRow stream) in key.BacklogAsync().ConfigureAwait(false))
        {
            bool isRequested = requested.Contains(row.Backlog.First);
            if (!isRequested && IsTooNew(row, stream))
            {
                if (row.Version?.Position is { } position && (skipped is null || Stamp.IsBelow(position, skipped)))
                    skipped = position;
                continue;
            }

            HasMore = taken == SlotsMax || Slots.Count == S3TargetKey.VersionsMax;
            if (HasMore)
                break;

            bool isBackingOff = !isRequested && row.Backlog.Tries >= OrderedAttemptsMax && row.Backlog.NextMs > Context.NowMs;
            if (isBackingOff)
                row.Version?.ClearData();
            else
                taken++;
            Slots.Add(new VersionSlot(row) { IsDeferred = isBackingOff });
        }

        // The entry of the null version is listed first, whatever its position is.
        if (HasMore && Slots is [{ IsNullSlot: true } first, .., var last] && Stamp.IsBelow(last.Position, first.Position))
            Slots.RemoveAt(0);
        return skipped is null || !Slots.Exists(slot => Stamp.IsBelow(skipped, slot.Position));
    }
}
