using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Finds the pieces that a run need not copy: those of the parent snapshot, and those that interrupted runs have written since.
/// All of them are sorted by data id, so one block or pack index of each is enough in memory. Call it in that order.
/// </summary>
internal sealed class KnownPieces : IAsyncDisposable
{
    private readonly ReusedPacks _packs;
    private readonly RowCursor _locations;
    private readonly RowCursor[] _interruptedRuns;
    private (BackupItem? Item, DataLocation? Location) _last;

    public KnownPieces(
        IRepositoryFiles files, SnapshotManifest? parent, long number, List<StoredFile> packs, ReusedPacks reused,
        CancellationToken cancel)
    {
        StoredFile[] finished = [.. packs.Where(file => RepositoryNames.PackOf(file.Name) is not null)];
        _packs = reused;
        _locations = new RowCursor(Table.LocationsOf(files, parent?.Tables).ScanAsync(default, cancel), cancel);
        _interruptedRuns =
        [
            .. finished.Where(file => RepositoryNames.NumberOf(file.Name) == number)
                .OrderBy(file => file.Name, StringComparer.Ordinal)
                .GroupBy(file => RepositoryNames.RunOf(file.Name))
                .Select(run => new RowCursor(PiecesAsync(files, run, cancel), cancel)),
        ];
    }

    /// <summary>
    /// The slot of a piece; null if the location lacks the piece, or refers to other content than the item has.
    /// </summary>
    public static PackSlot? SlotOf(DataLocation? location, BackupItem item, int piece)
    {
        if (location is null || location.Mark != item.Mark)
            return null;
        PackExtent? found = location.Extents
            .FirstOrDefault(extent => piece >= extent.Piece && piece - extent.Piece < extent.Count);
        return found is null ? null : new PackSlot(found.Pack, found.Slot + piece - found.Piece);
    }

    public async ValueTask<PackSlot?> FindAsync(BackupItem item, int piece, CancellationToken cancel)
    {
        if (!ReferenceEquals(item, _last.Item))
        {
            TableRow? row = await _locations.SeekAsync(item.Row.DataId.Memory).ConfigureAwait(false);
            _last = (item, row is { } found ? ManifestFormat.ReadLocation(found.Value.Span) : null);
        }

        if (SlotOf(_last.Location, item, piece) is { } slot && await _packs.HasAsync(slot, cancel).ConfigureAwait(false))
            return slot;
        foreach (RowCursor run in _interruptedRuns)
        {
            if (await run.SeekAsync(PackIndex.KeyOf(item, piece)).ConfigureAwait(false) is { } row
                && PackExtent.Parser.ParseFrom(row.Value.Span) is var extent
                && new PackSlot(extent.Pack, extent.Slot) is var written
                && await _packs.HasAsync(written, cancel).ConfigureAwait(false))
                return written;
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RowCursor cursor in _interruptedRuns.Append(_locations))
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
