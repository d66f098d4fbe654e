using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Delivers one key to a target bucket without versioning. The target gets only the newest version that the stream covers, which
/// acknowledges all backlog entries of the key.
/// </summary>
internal sealed class UnversionedDelivery(S3TargetKey key) : KeyDelivery(key)
{
    protected override async Task SendAsync()
    {
        VersionSlot? newest = await NewestAsync().ConfigureAwait(false);

        // The null slot may still have the upload of a version that was replaced.
        foreach (VersionSlot slot in Slots.Where(slot => slot != newest || !slot.Position.Equals(slot.Replica.Upload?.Position)))
            await VersionUpload.AbortAsync(Key, slot).ConfigureAwait(false);

        ReplicaLabel? label = Key.LabelOf(Current);
        VersionSlot? removing = Slots.Find(slot => slot.Removes(label));
        bool isRemoved = removing is not null;

        // A newer replica is kept if its deletion at the source was not meant to be replicated.
        bool isBehind = newest is not null && (label is null || isRemoved || Stamp.IsBelow(label.Stamp, newest.Position));
        if (newest?.Version is not { DeleteMarker: false } version)
        {
            if (Current is { DeleteMarker: false } && (isRemoved || isBehind))
                await DeleteCurrentAsync((removing ?? newest)!.Position).ConfigureAwait(false);
        }
        else if (version.Position.Equals(label?.Stamp) && !newest.Replica.Rewrite)
        {
            Add(newest);
            newest.RecordWrite(version.Position, new S3TargetVersion(Current!.ForeignId, Current.Etag), deletesReplaced: false);
            await new ReplicaFields(Key, newest).TryUpdateAsync(Current).ConfigureAwait(false);
            await RequireSameKeyAsync().ConfigureAwait(false);
        }
        else if (isBehind || newest.Replica.Rewrite)
        {
            Add(newest);
            await PutAsync(newest).ConfigureAwait(false);
        }
    }

    // What another writer has put there or deleted stays as it is.
    protected override Task UndoLateWriteAsync(bool mayBeDeletion)
        => (Current is null ? mayBeDeletion : Key.LabelOf(Current) is not null) ? SendAsync() : Task.CompletedTask;

    private async Task<VersionSlot?> NewestAsync()
    {
        if (Slots.Find(slot => slot.Row.IsLatest && slot.Version is not null) is { } latest)
            return latest;
        await foreach ((BacklogVersion row, ReplicationStreamRow stream) in Key.CoveredAsync().ConfigureAwait(false))
        {
            VersionSlot slot = SlotOf(row);
            if (Slots.Contains(slot) || !IsTooNew(row, stream))
                return slot;
        }

        return null;
    }
}
