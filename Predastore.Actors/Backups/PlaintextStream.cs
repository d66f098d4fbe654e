using Predastore.Shards;
using Predastore.Shards.Compression;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Backups;

/// <summary>The plaintext of an object or part, read from its encrypted pieces. Every byte is authenticated.</summary>
internal sealed class PlaintextStream(BackupItem item, DataKey key, Stream pieces) : ForwardStream
{
    // A piece consists of whole cells, so it covers one contiguous range of the object.
    private const int PieceShardBytes = BackupItem.PieceFragments * FragmentLayout.BodyBytesMax;

    private readonly PieceDecryptor _decryptor = new();
    private readonly Queue<ReadOnlyMemory<byte>> _slices = new();
    private byte[] _encrypted = [];
    private ReadOnlyMemory<byte> _left;
    private int _piece;

    /// <summary>The same, decompressed if it is compressed.</summary>
    public static Stream OfLogicalBytes(BackupItem item, DataKey key, Stream pieces)
    {
        var stored = new PlaintextStream(item, key, pieces);
        return item.Row.IsCompressed ? new DecompressingStream(stored, item.Row.Blocks) : stored;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left.IsEmpty && _slices.Count == 0 && _piece < item.Pieces)
            await ReadPieceAsync(_piece++, cancellationToken).ConfigureAwait(false);
        return _left.IsEmpty && !_slices.TryDequeue(out _left) ? 0 : Take(ref _left, buffer);
    }

    protected override void Dispose(bool disposing)
    {
        _decryptor.Dispose();
        base.Dispose(disposing);
    }

    private async Task ReadPieceAsync(int piece, CancellationToken cancel)
    {
        if (_encrypted.Length != item.BytesOf(piece))
            _encrypted = new byte[item.BytesOf(piece)];
        await pieces.ReadExactlyAsync(_encrypted, cancel).ConfigureAwait(false);
        Memory<byte>[] shards = _decryptor.Decrypt(item, piece, key, _encrypted);
        StripeLayout layout = item.Layout;
        long inShard = (long)piece * PieceShardBytes, offset = inShard * layout.Geometry.K;
        long length = Math.Min(layout.ObjectBytes - offset, PieceShardBytes * layout.Geometry.K);
        foreach (CellSlice slice in layout.Cut(offset, length))
            _slices.Enqueue(shards[slice.Cell].Slice((int)(slice.ShardOffset - inShard), slice.Length));
    }
}
