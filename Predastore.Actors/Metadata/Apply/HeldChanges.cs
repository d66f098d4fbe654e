using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Changes of replicated versions that wait until a rule fits them again. A scan of the bucket would not find them: the
/// version is gone, or has lost its tags. A link holds at most one for each version that existed when its rule ended.
/// </summary>
internal sealed class HeldChanges(MetadataWriter rows, ReplicationStreamRow link)
{
    public HeldChange? Of(VersionRow row)
        => link.Held > 0 && rows.View.Get(KeyOf(row)) is { } value ? HeldChange.Parser.ParseFrom(value) : null;

    public void Put(HeldChange change)
    {
        if (Of(change.Version) is { } earlier)
            change.SinceMs = earlier.SinceMs;
        else
            link.Held++;
        rows.Put(KeyOf(change.Version), change);
    }

    public void Remove(HeldChange change)
    {
        rows.Delete(KeyOf(change.Version));
        link.Held--;
    }

    /// <summary>Moves the walk on by a page. Removes and returns the changes for which a rule decides again.</summary>
    public List<HeldChange> Release(BucketLink rules, int limit)
    {
        List<(byte[] Key, byte[] Value)> page = rows.Page(
            KeySchema.OfLink(KeySchema.HeldChangeTable, link.Id), [.. link.HeldCursor.Span, 0], limit);
        link.HeldDone = page.Count < limit;
        link.HeldCursor = link.HeldDone ? ByteString.Empty : ByteString.CopyFrom(page[^1].Key);
        List<HeldChange> released =
            [.. page.Select(one => HeldChange.Parser.ParseFrom(one.Value)).Where(one => rules.RuleOf(one.Version) is not null)];
        released.ForEach(Remove);
        return released;
    }

    private byte[] KeyOf(VersionRow row) => KeySchema.Slot(KeySchema.HeldChangeTable, link.Id, row.Key, row.Slot);
}
