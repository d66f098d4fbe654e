using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Finds the pieces that a run need not copy: those of the newest snapshot, and those of runs that broke since. All are sorted by
/// data id, so it keeps one block or index of each in memory. Ask in that order.
/// </summary>
internal sealed class KnownPieces : IAsyncDisposable
{
    private readonly HashSet<string> _packs;
    private readonly RowCursor _places;
    private readonly RowCursor[] _broken;
    private (BackupItem? Item, DataLocation? Place) _last;

    public KnownPieces(
        IRepositoryFiles files, SnapshotManifest? parent, long number, List<StoredFile> packs, CancellationToken cancel)
    {
        StoredFile[] whole = [.. packs.Where(file => RepositoryNames.PackOf(file.Name) is not null)];
        _packs = [.. whole.Select(file => RepositoryNames.PackOf(file.Name)!)];
        _places = new RowCursor(Table.PlacesOf(files, parent?.Tables).ScanAsync(default, cancel), cancel);
        _broken =
        [
            .. whole.Where(file => RepositoryNames.NumberOf(file.Name) == number)
                .OrderBy(file => file.Name, StringComparer.Ordinal)
                .GroupBy(file => RepositoryNames.RunOf(file.Name))
                    .Select(run => new RowCursor(PiecesAsync(files, run, cancel), cancel)),
        ];
    }

    /// <summary>The slot of a piece in a place; null if it has none.</summary>
    public static PackSlot? SlotOf(DataLocation? place, BackupItem item, int piece) => place?.Mark == item.Mark
        && place.Extents.FirstOrDefault(extent => piece >= extent.Piece && piece - extent.Piece < extent.Count) is { } found
        ? new PackSlot(found.Pack, found.Slot + piece - found.Piece) : null;

    public async ValueTask<PackSlot?> FindAsync(BackupItem item, int piece)
    {
        if (!ReferenceEquals(item, _last.Item))
        {
            TableRow? row = await _places.SeekAsync(item.Row.DataId.Memory).ConfigureAwait(false);
            _last = (item, row is { } found ? NoteFormat.ReadPlace(found.Value.Span) : null);
        }

        // An operator deletes a damaged pack, and the next run copies its pieces again.
        if (SlotOf(_last.Place, item, piece) is { } slot && _packs.Contains(slot.Pack))
            return slot;
        foreach (RowCursor run in _broken)
        {
            if (await run.SeekAsync(PackIndex.KeyOf(item, piece)).ConfigureAwait(false) is { } row
                && PackExtent.Parser.ParseFrom(row.Value.Span) is var extent)
                return new PackSlot(extent.Pack, extent.Slot);
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RowCursor cursor in _broken.Append(_places))
            await cursor.DisposeAsync().ConfigureAwait(false);
    }

    private static async IAsyncEnumerable<TableRow> PiecesAsync(
        IRepositoryFiles files, IEnumerable<StoredFile> packs, [EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (StoredFile file in packs)
        {
            string pack = RepositoryNames.PackOf(file.Name)!;
            foreach (PackEntry entry in (await PackIndex.ReadAsync(files, file, cancel).ConfigureAwait(false))?.Entries ?? [])
                yield return new TableRow(entry.Key, new PackExtent { Pack = pack, Slot = entry.Slot }.ToByteArray());
        }
    }
}
