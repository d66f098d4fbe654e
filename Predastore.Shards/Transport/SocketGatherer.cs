using System.Net.Sockets;

namespace Predastore.Shards.Transport;

/// <summary>
/// Gathers the records of TLS, and sends them with one system call when they are flushed. TLS hands them over one by one, and
/// each call may wake the receiver. It holds a buffer only between a write and its flush. One caller at a time.
/// </summary>
public sealed class SocketGatherer(Socket socket)
{
    private const int BufferBytesMin = 8 << 10;
    private const int BufferBytesMax = 512 << 10;

    private byte[]? _buffer;
    private int _used;

    // Bytes of the last flush and of the next one. They size the buffer, so that a slow receiver holds a small one.
    private long _flushed;
    private long _gathered;

    /// <summary>Takes bytes, and sends those before them if the buffer is full.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        await ReserveAsync(bytes.Length, cancel).ConfigureAwait(false);
        Append(bytes.Span);
    }

    /// <summary>Returns once the system has taken everything.</summary>
    public ValueTask FlushAsync(CancellationToken cancel)
    {
        if (_gathered > 0)
            (_flushed, _gathered) = (_gathered, 0);
        return SendAsync(cancel);
    }

    /// <summary>Makes room for so many bytes. It first sends what is gathered, if the buffer would get too large.</summary>
    internal async ValueTask ReserveAsync(int bytes, CancellationToken cancel)
    {
        if (_used + bytes > BufferBytesMax)
            await SendAsync(cancel).ConfigureAwait(false);
        Grow(bytes);
    }

    /// <summary>Takes bytes without sending any.</summary>
    internal void Append(ReadOnlySpan<byte> bytes)
    {
        Grow(bytes.Length);
        bytes.CopyTo(_buffer.AsSpan(_used));
        _used += bytes.Length;
        _gathered += bytes.Length;
    }

    private void Grow(int bytes)
    {
        byte[]? old = _buffer;
        if (_used + bytes <= old?.Length)
            return;
        int size = (int)Math.Clamp(Math.Max(_flushed, (2 * _gathered) + bytes), BufferBytesMin, BufferBytesMax);
        _buffer = TransferArrays.Pool.Rent(Math.Max(size, _used + bytes));
        if (old is null)
            return;
        old.AsSpan(0, _used).CopyTo(_buffer);
        TransferArrays.Pool.Return(old);
    }

    private async ValueTask SendAsync(CancellationToken cancel)
    {
        if (_buffer is not { } buffer)
            return;
        ReadOnlyMemory<byte> rest = buffer.AsMemory(0, _used);
        (_buffer, _used) = (null, 0);
        while (!rest.IsEmpty)
            rest = rest[await socket.SendAsync(rest, cancel).ConfigureAwait(false)..];

        // Do not do this in a finally block: after a failed send the buffer may still be in use.
        TransferArrays.Pool.Return(buffer);
    }
}
