using Predastore.Shards;

namespace Predastore.Actors.Objects;

/// <summary>A range of the stored bytes of one write, decrypted. It holds one piece, and does not own the reader.</summary>
internal sealed class StoredRange(DataReader reader, long start, long end) : ForwardStream
{
    private PlainPiece? _piece;
    private int _position;
    private long _next = start;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_piece is null)
        {
            int length = (int)Math.Min(reader.PieceBytes - (_next % reader.PieceBytes), end - _next);
            if (length == 0)
                return 0;
            _piece = await reader.ReadAsync(_next, length, cancellationToken).ConfigureAwait(false);
            (_position, _next) = (0, _next + length);
        }

        int count = _piece.CopyTo(_position, buffer);
        if ((_position += count) == _piece.Length)
            Interlocked.Exchange(ref _piece, null).Dispose();
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        Interlocked.Exchange(ref _piece, null)?.Dispose();
        base.Dispose(disposing);
    }
}
