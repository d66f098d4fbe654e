using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Predastore.Shards.Transport;

/// <summary>
/// The socket below the TLS of the data plane. Left alone, TLS makes a system call for each record that it writes, and two for
/// each that it reads. Here writes can wait for a flush, and reads take many records at once while many come.
/// One reader and one writer at a time.
/// </summary>
internal sealed class BulkSocketStream(Socket socket) : NetworkStream(socket, ownsSocket: true), IReceiveBuffer
{
    // The large buffer takes a whole data frame.
    private const int SmallBytes = 16 << 10, LargeBytes = 320 << 10;

    private byte[]? _buffer;
    private int _nextBytes = SmallBytes;
    private bool _drained;

    public SocketGatherer Gatherer { get; } = new(socket);

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Received { get; private set; }

    /// <summary>True if asynchronous writes wait for the next flush.</summary>
    public bool Gathers { get; set; }

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        => Gathers ? Gatherer.WriteAsync(buffer, cancellationToken) : base.WriteAsync(buffer, cancellationToken);

    /// <inheritdoc/>
    public override Task FlushAsync(CancellationToken cancellationToken) => Gatherer.FlushAsync(cancellationToken).AsTask();

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Received.IsEmpty)
            await ReceiveAsync(cancellationToken).ConfigureAwait(false);
        int count = Math.Min(buffer.Length, Received.Length);
        Received[..count].CopyTo(buffer);
        Consume(count);
        return count;
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> ReceiveAsync(CancellationToken cancel)
    {
        if (!Received.IsEmpty)
            return true;

        // Waiting without a buffer costs a system call, which only the large buffer is worth.
        if (_drained && _nextBytes == LargeBytes)
            _ = await base.ReadAsync(Memory<byte>.Empty, cancel).ConfigureAwait(false);
        byte[] buffer = TransferArrays.Pool.Rent(_nextBytes);
        var lent = new SocketMemory(buffer);
        int count = await base.ReadAsync(lent.Memory, cancel).ConfigureAwait(false);
        lent.Clear();
        return Keep(buffer, count);
    }

    /// <summary>As <see cref="ReceiveAsync"/>, but blocks.</summary>
    public bool Receive()
    {
        if (!Received.IsEmpty)
            return true;
        byte[] buffer = TransferArrays.Pool.Rent(SmallBytes);
        return Keep(buffer, Read(buffer, 0, buffer.Length));
    }

    /// <inheritdoc/>
    public void Consume(int bytes)
    {
        Received = Received[bytes..];
        if (!Received.IsEmpty || _buffer is null)
            return;
        TransferArrays.Pool.Return(_buffer);
        (_buffer, Received) = (null, default);
    }

    private bool Keep(byte[] buffer, int count)
    {
        (_buffer, Received) = (buffer, buffer.AsMemory(0, count));
        (_drained, _nextBytes) = (count < buffer.Length, count < SmallBytes ? SmallBytes : LargeBytes);
        Consume(0);
        return count > 0;
    }
}
