using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>Copies the pieces that a repository lacks, and says where all pieces are. For one use.</summary>
internal sealed class DataCopy(IBackupSource source, KnownPieces known, PackWriter packs, Action<long> reached)
{
    private const int FetchesMax = 8, StepsMax = 4096;

    private readonly Queue<Step> _steps = new();
    private DataLocation _place = new();
    private int _fetches;

    public long DataBytes { get; private set; }

    public long Unreadable { get; private set; }

    /// <summary>A row for each item, in their order. The packs that the rows name are written when the sequence ends.</summary>
    public async IAsyncEnumerable<TableRow> PlacesAsync(
        IEnumerable<BackupItem> items, [EnumeratorCancellation] CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            foreach (BackupItem item in items)
            {
                for (int piece = 0; piece < item.Pieces; piece++)
                {
                    PackSlot? slot = await known.FindAsync(item, piece).ConfigureAwait(false);
                    _steps.Enqueue(
                        new Step(item, piece, slot, slot is null ? source.FetchAsync(item, piece, ending.Token) : null));
                    _fetches += slot is null ? 1 : 0;
                    while (_fetches == FetchesMax || _steps.Count == StepsMax)
                    {
                        if (await TakeAsync(ending.Token).ConfigureAwait(false) is { } row)
                            yield return row;
                    }
                }
            }

            while (_steps.Count > 0)
            {
                if (await TakeAsync(ending.Token).ConfigureAwait(false) is { } row)
                    yield return row;
            }

            await packs.FinishAsync(ending.Token).ConfigureAwait(false);
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_steps.Select(step => step.Fetch).OfType<Task>().Append(packs.Sent))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the row of an item after its last piece.
    private async ValueTask<TableRow?> TakeAsync(CancellationToken cancel)
    {
        (BackupItem item, int piece, PackSlot? slot, Task<byte[]?>? fetch) = _steps.Dequeue();
        if (fetch is not null)
        {
            _fetches--;
            if (await fetch.ConfigureAwait(false) is { } bytes)
                slot = await packs.AddAsync(PackIndex.KeyOf(item, piece), bytes, cancel).ConfigureAwait(false);
        }

        if (slot is { } found)
            Extend(found, piece, item.BytesOf(piece));
        reached(DataBytes);
        if (piece < item.Pieces - 1)
            return null;

        // One lost object must not prevent the backup of all others.
        (DataLocation place, _place) = (_place, new DataLocation());
        place.Mark = item.Mark;
        Unreadable += place.Extents.Sum(extent => extent.Count) < item.Pieces ? 1 : 0;
        return new TableRow(item.Row.DataId.Memory, place.ToByteArray());
    }

    private void Extend(PackSlot slot, int piece, int bytes)
    {
        if (_place.Extents is not [.., var last] || last.Pack != slot.Pack
            || last.Slot + last.Count != slot.Slot || last.Piece + last.Count != piece)
            _place.Extents.Add(last = new PackExtent { Pack = slot.Pack, Slot = slot.Slot, Piece = piece });
        (last.Count, last.Bytes, DataBytes) = (last.Count + 1, last.Bytes + bytes, DataBytes + bytes);
    }

    private readonly record struct Step(BackupItem Item, int Piece, PackSlot? Slot, Task<byte[]?>? Fetch);
}
