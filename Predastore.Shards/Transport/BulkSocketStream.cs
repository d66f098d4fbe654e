using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Predastore.Shards.Transport;

/// <summary>
/// The socket below the TLS of the data plane. Left alone, TLS makes a system call for each record that it writes, and two for
/// each that it reads. Here writes can wait for a flush, and reads take many records at once while many come.
/// One reader and one writer at a time.
/// </summary>
internal sealed class BulkSocketStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private const int ReadBytesMax = 256 << 10;
    private const int RecordBytes = 16 << 10;

    private readonly SocketGatherer _gatherer = new(socket);
    private byte[]? _buffer;
    private ReadOnlyMemory<byte> _ahead;
    private bool _bulk;

    /// <summary>True if asynchronous writes wait for the next flush.</summary>
    public bool Gathers { get; set; }

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        => Gathers ? _gatherer.WriteAsync(buffer, cancellationToken) : base.WriteAsync(buffer, cancellationToken);

    /// <inheritdoc/>
    public override Task FlushAsync(CancellationToken cancellationToken) => _gatherer.FlushAsync(cancellationToken).AsTask();

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_ahead.IsEmpty)
            return new(Take(buffer.Span));

        // TLS asks for no bytes before each record, to wait without a buffer. That is worth a call only for the large buffer.
        if (buffer.IsEmpty)
            return _bulk ? base.ReadAsync(buffer, cancellationToken) : new(0);
        return ReceiveAsync(buffer, cancellationToken);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> destination, CancellationToken cancel)
    {
        if (!_bulk)
        {
            int few = await base.ReadAsync(destination, cancel).ConfigureAwait(false);
            _bulk = few == destination.Length;
            return few;
        }

        _buffer = TransferArrays.Pool.Rent(ReadBytesMax);
        int read = await base.ReadAsync(_buffer, cancel).ConfigureAwait(false);
        _ahead = _buffer.AsMemory(0, read);
        _bulk = read >= RecordBytes;
        return Take(destination.Span);
    }

    private int Take(Span<byte> destination)
    {
        int count = Math.Min(destination.Length, _ahead.Length);
        _ahead.Span[..count].CopyTo(destination);
        _ahead = _ahead[count..];
        if (_ahead.IsEmpty)
        {
            TransferArrays.Pool.Return(_buffer!);
            (_buffer, _ahead) = (null, default);
        }

        return count;
    }
}
