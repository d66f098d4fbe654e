using Predastore.Shards;

namespace Predastore.Actors.Objects;

/// <summary>
/// The body of an upload, read back from its own shards. If a disk fails while a body streams in, K shards may be left: too few
/// to acknowledge, but enough to write the object again without the client. Disposing it deletes those shards.
/// </summary>
internal sealed class StagedBody(StagedShards staged, DataReader reader) : ForwardStream
{
    private PlainPiece? _piece;
    private Queue<ReadOnlyMemory<byte>> _runs = [];
    private ReadOnlyMemory<byte> _run;
    private long _offset;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_run.IsEmpty)
        {
            if (_runs.TryDequeue(out _run))
                continue;
            Interlocked.Exchange(ref _piece, null)?.Dispose();
            int length = (int)Math.Min(reader.PieceBytes, staged.Size - _offset);
            if (length == 0)
                return 0;
            _piece = await reader.ReadAsync(_offset, length, cancellationToken).ConfigureAwait(false);
            _runs = new(_piece.Runs);
            _offset += length;
        }

        int count = Math.Min(buffer.Length, _run.Length);
        _run[..count].CopyTo(buffer);
        _run = _run[count..];
        return count;
    }

    public override async ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _piece, null)?.Dispose();
        reader.Dispose();
        await staged.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }
}
