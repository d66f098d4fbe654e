using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Counts shared data once. Invariant after each command: data that only history rows refer to counts in the bucket of the newest
/// of them, and all other data counts in no history. For one command.
/// </summary>
internal sealed class HistoryReferences(MetadataWriter rows)
{
    // With the history row that was added, if it is the only one and nothing else has changed. Most data is never shared.
    private readonly OrderedDictionary<ByteString, (HeldRow Held, PastRow Only)?> _changed = [];

    /// <summary>Call it when the number of references to a data row or an upload changes.</summary>
    public void OnChanged(ByteString contentId) => _changed[contentId] = null;

    public void Add(PastRow row)
    {
        ByteString id = row.Version.ContentId;
        HeldRow held = rows.Held(id) ?? new HeldRow { Bytes = (long)row.Version.Size };
        if (!held.Only.IsEmpty)
            PutHolder(rows.Past(held.Only.Span)!);
        if (held.Rows > 0)
            PutHolder(row);
        held.Only = held.Rows++ == 0 ? ByteString.CopyFrom(KeySchema.Past(row)) : ByteString.Empty;
        rows.Put(KeySchema.Held(id), held);
        _changed[id] = held.Rows == 1 ? (held, row) : null;
    }

    public void Remove(PastRow row)
    {
        ByteString id = row.Version.ContentId;
        HeldRow held = rows.Held(id)!;
        if (held.Only.IsEmpty)
            rows.Delete(KeySchema.Holder(row));
        (held.Rows, held.Only) = (held.Rows - 1, ByteString.Empty);
        rows.Put(KeySchema.Held(id), held);
        OnChanged(id);
    }

    /// <summary>Call it at the end of the command.</summary>
    /// <param name="count">Adds the data to the history of its bucket, or with a sign of -1 takes it away.</param>
    public void Settle(Action<HeldRow, int> count)
    {
        foreach ((ByteString id, (HeldRow Held, PastRow Only)? added) in _changed)
        {
            if ((added?.Held ?? rows.Held(id)) is not { } held)
                continue;
            if (held.BucketId != 0)
                count(held, -1);
            bool isOnlyHistory = held.Rows > 0 && rows.ReferencesTo(id) <= held.Rows;
            PastRow? newest = isOnlyHistory ? added?.Only ?? rows.Past(rows.Holders(id, held, 1)[0]) : null;
            (held.BucketId, held.ByRestore) = (newest?.Version.BucketId ?? 0, newest?.ByRestore ?? false);
            held.SavedBytes = newest is null ? 0 : CompressionSaving.Of(rows, newest.Version);
            if (newest is not null)
                count(held, 1);
            if (held.Rows == 0)
                rows.Delete(KeySchema.Held(id));
            else
                rows.Put(KeySchema.Held(id), held);
        }

        _changed.Clear();
    }

    private void PutHolder(PastRow row) => rows.PutRaw(KeySchema.Holder(row), KeySchema.Past(row));
}
