using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Backups;

/// <summary>The bytes of an object or part, from its sealed pieces. Every byte is authenticated.</summary>
internal sealed class RestoredBytes(BackupItem item, DataKey key, Stream pieces) : ForwardStream
{
    // A piece has whole cells, so it is one stretch of the object.
    private const int PieceShardBytes = BackupItem.PieceFragments * FragmentLayout.BodyBytesMax;

    private readonly PieceOpener _opener = new();
    private readonly Queue<ReadOnlyMemory<byte>> _runs = new();
    private byte[] _sealed = [];
    private ReadOnlyMemory<byte> _left;
    private int _piece;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left.IsEmpty && _runs.Count == 0 && _piece < item.Pieces)
            await OpenAsync(_piece++, cancellationToken).ConfigureAwait(false);
        if (_left.IsEmpty && !_runs.TryDequeue(out _left))
            return 0;
        int count = Math.Min(buffer.Length, _left.Length);
        _left[..count].CopyTo(buffer);
        _left = _left[count..];
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        _opener.Dispose();
        base.Dispose(disposing);
    }

    private async Task OpenAsync(int piece, CancellationToken cancel)
    {
        if (_sealed.Length != item.BytesOf(piece))
            _sealed = new byte[item.BytesOf(piece)];
        await pieces.ReadExactlyAsync(_sealed, cancel).ConfigureAwait(false);
        Memory<byte>[] shards = _opener.Open(item, piece, key, _sealed);
        StripeLayout layout = item.Layout;
        long inShard = (long)piece * PieceShardBytes, offset = inShard * layout.Geometry.K;
        foreach (
            CellSlice slice in layout.Cut(offset, Math.Min(layout.ObjectBytes - offset, PieceShardBytes * layout.Geometry.K)))
            _runs.Enqueue(shards[slice.Cell].Slice((int)(slice.ShardOffset - inShard), slice.Length));
    }
}
