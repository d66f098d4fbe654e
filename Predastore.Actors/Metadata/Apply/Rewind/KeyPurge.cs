using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Erases one page of the history of a key or prefix. From feature level 5 it follows each object back through its renames, and
/// names the other keys whose history still has its data.
/// </summary>
internal sealed class KeyPurge(ApplyContext context, RewindRow state, RewindPage page)
{
    private const int RowsMax = 500, RenamedRowsMax = 2000, NamesMax = 20, RowsOfRenameMax = 4;

    private readonly MetadataWriter _rows = context.Rows;
    private int _renamedRows;

    public void Apply(PurgeRewind purge)
    {
        byte[] range = purge.Key.Length > 0
            ? KeySchema.PastOf(state.BucketId, purge.Key)
            : KeySchema.KeysFrom(KeySchema.PastTable, state.BucketId, KeySchema.Escape(purge.Prefix));
        List<(byte[] Key, byte[] Value)> found = _rows.Page(range, purge.After.Span, RowsMax);
        if (found.Count > 0)
            state.PurgedIndex = context.Index;
        List<PastRow> erased =
            [.. found.Select(row => PastRow.Parser.ParseFrom(row.Value)).Where(row => row.Until <= context.Beginning)];
        erased.ForEach(Free);
        if (found.Count == RowsMax)
            page.Next = ByteString.CopyFrom(found[^1].Key);
        if (!context.HasFeature(Feature.RewindByNeed))
            return;

        erased.ForEach(EraseFormerNames);
        foreach (ByteString id in erased.Where(row => row.IsCounted).Select(row => row.Version.ContentId).Distinct())
        {
            foreach (byte[] key in _rows.Holders(id, _rows.Held(id)!, NamesMax).Where(key => !key.AsSpan().StartsWith(range)))
                Name(_rows.Past(key)!);
        }
    }

    private void EraseFormerNames(PastRow erased)
    {
        for (PastRow? row = StateBefore(erased); row is not null; row = StateBefore(row))
        {
            if (++_renamedRows > RenamedRowsMax)
            {
                Name(row);
                return;
            }

            Free(row);
        }
    }

    // The command that began a state has ended the one before it: under another key in a rename, or the same key in an update.
    private PastRow? StateBefore(PastRow row) => row.IsLogOnly || row.Version.DeleteMarker ? null
        : _rows.Page(KeySchema.Numbered(KeySchema.PastLogTable, state.BucketId, row.Version.Since), [], RowsOfRenameMax)
            .Select(entry => _rows.Past(entry.Value)!)
            .FirstOrDefault(before => before.Cause == PastCause.Renamed
                ? before.Version.Etag == row.Version.Etag
                : before.Cause == PastCause.Updated && before.Version.Key == row.Version.Key);

    private void Name(PastRow row)
    {
        string name = $"{_rows.Rewind(row.Version.BucketId)!.Name}/{row.Version.Key}";
        if (page.SharingKeys.Count < NamesMax && !page.SharingKeys.Contains(name))
            page.SharingKeys.Add(name);
    }

    private void Free(PastRow row)
        => (page.FreedRows, page.FreedBytes) = (page.FreedRows + 1, page.FreedBytes + context.Rewind.Free(state, row));
}
