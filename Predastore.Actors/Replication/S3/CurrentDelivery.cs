using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>To a bucket without versioning. It gets the newest version that the link covers, and that settles all rows.</summary>
internal sealed class CurrentDelivery(S3TargetKey key) : KeyDelivery(key)
{
    protected override async Task SendAsync()
    {
        Slot? newest = await NewestAsync().ConfigureAwait(false);

        // The null slot may still have the upload of a version that was replaced.
        foreach (Slot slot in Slots.Where(slot => slot != newest || !slot.Position.Equals(slot.Copy.Upload?.Position)))
            await VersionUpload.AbortAsync(Key, slot).ConfigureAwait(false);

        CopyLabel? label = Key.LabelOf(Top);
        bool isRemoved = label is not null && Slots.Any(slot => slot.Removed is { } gone
            && (label.Stamp.Equals(gone.Position)
                || (label.IsNull && slot.Name is null && Stamp.IsBelow(label.Stamp, gone.Position))));

        // A newer copy stays if its deletion here was not meant to go there.
        bool isBehind = newest is not null && (label is null || isRemoved || Stamp.IsBelow(label.Stamp, newest.Position));
        if (newest?.Version is not { DeleteMarker: false } version)
        {
            if (Top is { DeleteMarker: false } && (isRemoved || isBehind))
                await Link.Other.DeleteAsync(Key.Name(), bypasses: false, Link.Cancel).ConfigureAwait(false);
        }
        else if (version.Position.Equals(label?.Stamp) && !newest.Copy.Rewrite)
        {
            Add(newest);
            newest.Take(version.Position, new S3TargetVersion(Top!.ForeignId, Top.Etag), erases: false);
            await new CopyFields(Key, newest).TryUpdateAsync(Top).ConfigureAwait(false);
            await RequireSameKeyAsync().ConfigureAwait(false);
        }
        else if (isBehind || newest.Copy.Rewrite)
        {
            Add(newest);
            await PutAsync(newest).ConfigureAwait(false);
        }
    }

    private async Task<Slot?> NewestAsync()
    {
        if (Slots.Find(slot => slot.Row.IsLatest && slot.Version is not null) is { } latest)
            return latest;
        await foreach ((BacklogVersion row, ReplicationStreamRow link) in Key.CoveredAsync().ConfigureAwait(false))
        {
            Slot slot = SlotOf(row);
            if (Slots.Contains(slot) || !IsTooNew(row, link))
                return slot;
        }

        return null;
    }
}
