using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Changes of replicated versions that no enabled rule matches, kept until a rule matches them again. A scan of the bucket would
/// not find them: the version is gone, or has lost its tags. A stream holds at most one for each version that existed when its
/// rule ended.
/// </summary>
internal sealed class HeldChanges(MetadataWriter rows, ReplicationStreamRow stream)
{
    public HeldChange? Find(VersionRow row)
        => stream.Held > 0 && rows.View.Get(KeyOf(row)) is { } value ? HeldChange.Parser.ParseFrom(value) : null;

    public void Put(HeldChange change)
    {
        if (Find(change.Version) is { } earlier)
            change.SinceMs = earlier.SinceMs;
        else
            stream.Held++;
        rows.Put(KeyOf(change.Version), change);
    }

    public void Remove(HeldChange change)
    {
        rows.Delete(KeyOf(change.Version));
        stream.Held--;
    }

    /// <summary>Advances the scan by a page. Removes and returns the changes that a rule matches again.</summary>
    public List<HeldChange> Release(BucketLink link, int limit)
    {
        List<(byte[] Key, byte[] Value)> page = rows.Page(
            KeySchema.OfStream(KeySchema.HeldChangeTable, stream.Id), [.. stream.HeldCursor.Span, 0], limit);
        stream.HeldDone = page.Count < limit;
        stream.HeldCursor = stream.HeldDone ? ByteString.Empty : ByteString.CopyFrom(page[^1].Key);
        List<HeldChange> released =
            [.. page.Select(row => HeldChange.Parser.ParseFrom(row.Value)).Where(held => link.RuleOf(held.Version) is not null)];
        released.ForEach(Remove);
        return released;
    }

    private byte[] KeyOf(VersionRow row) => KeySchema.Slot(KeySchema.HeldChangeTable, stream.Id, row.Key, row.Slot);
}
