using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Copies the pieces that the repository lacks into new packs, and produces the location table. Several pieces are fetched
/// concurrently, but they are completed in order, because packs and tables must be sorted by data id. Single use.
/// </summary>
internal sealed class DataPacker(IBackupSource source, KnownPieces known, PackWriter packs, Action<long> onProgress)
{
    private const int FetchesMax = 8, PendingMax = 4096;

    private readonly Queue<PendingPiece> _pending = new();
    private DataLocation _location = new();
    private int _fetches;

    public long DataBytes { get; private set; }

    public long Unreadable { get; private set; }

    /// <summary>Unreadable items that were given up. <see cref="Unreadable"/> leaves them out.</summary>
    public long GivenUp { get; private set; }

    /// <summary>
    /// A location row for each item, in order. The packs that they refer to are durable once the sequence ends.
    /// </summary>
    public async IAsyncEnumerable<TableRow> LocationsAsync(
        IEnumerable<BackupItem> items, [EnumeratorCancellation] CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            foreach (BackupItem item in items)
            {
                for (int piece = 0; piece < item.Pieces; piece++)
                {
                    PackSlot? slot = await known.FindAsync(item, piece, ending.Token).ConfigureAwait(false);
                    Task<byte[]?>? fetch = slot is null ? source.FetchAsync(item, piece, ending.Token) : null;
                    _pending.Enqueue(new PendingPiece(item, piece, slot, fetch));
                    if (fetch is not null)
                        _fetches++;
                    while (_fetches == FetchesMax || _pending.Count == PendingMax)
                    {
                        if (await CompleteOldestAsync(ending.Token).ConfigureAwait(false) is { } row)
                            yield return row;
                    }
                }
            }

            while (_pending.Count > 0)
            {
                if (await CompleteOldestAsync(ending.Token).ConfigureAwait(false) is { } row)
                    yield return row;
            }

            await packs.FinishAsync(ending.Token).ConfigureAwait(false);
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_pending.Select(piece => piece.Fetch).OfType<Task>().Append(packs.Sent))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the location row of an item after its last piece, and null before.
    private async ValueTask<TableRow?> CompleteOldestAsync(CancellationToken cancel)
    {
        (BackupItem item, int piece, PackSlot? slot, Task<byte[]?>? fetch) = _pending.Dequeue();
        if (fetch is not null)
        {
            _fetches--;
            if (await fetch.ConfigureAwait(false) is { } bytes)
                slot = await packs.AddAsync(PackIndex.KeyOf(item, piece), bytes, cancel).ConfigureAwait(false);
        }

        if (slot is { } found)
            Extend(found, piece, item.BytesOf(piece));
        onProgress(DataBytes);
        if (piece < item.Pieces - 1)
            return null;

        // One lost object must not prevent the backup of all others.
        (DataLocation location, _location) = (_location, new DataLocation());
        location.Mark = item.Mark;
        if (location.Extents.Sum(extent => extent.Count) < item.Pieces)
            (Unreadable, GivenUp) = item.IsGivenUp ? (Unreadable, GivenUp + 1) : (Unreadable + 1, GivenUp);
        return new TableRow(item.Row.DataId.Memory, location.ToByteArray());
    }

    private void Extend(PackSlot slot, int piece, int bytes)
    {
        if (_location.Extents is not [.., var last] || last.Pack != slot.Pack
            || last.Slot + last.Count != slot.Slot || last.Piece + last.Count != piece)
            _location.Extents.Add(last = new PackExtent { Pack = slot.Pack, Slot = slot.Slot, Piece = piece });
        (last.Count, last.Bytes, DataBytes) = (last.Count + 1, last.Bytes + bytes, DataBytes + bytes);
    }

    // Has either a slot, if the repository already has the piece, or a fetch.
    private readonly record struct PendingPiece(BackupItem Item, int Piece, PackSlot? Slot, Task<byte[]?>? Fetch);
}
