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

    // The buffers before the current one, for a response that is written whole before its flush.
    private Queue<(byte[] Buffer, int Used)>? _full;

    // Bytes of the last flush and of the next one. They size the buffer, so that a slow receiver holds a small one.
    private long _flushed;
    private long _gathered;

    internal TransferArrays Pool { get; init; } = TransferArrays.Pool;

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
        if (old is not null && _used + bytes > BufferBytesMax)
        {
            (_full ??= new()).Enqueue((old, _used));
            (old, _buffer, _used) = (null, null, 0);
        }

        _buffer = Pool.Rent(Math.Max(size, _used + bytes));
        if (old is null)
            return;
        old.AsSpan(0, _used).CopyTo(_buffer);
        Pool.Return(old);
    }

    private async ValueTask SendAsync(CancellationToken cancel)
    {
        while (TakeOldest() is ({ } buffer, int used))
        {
            var lent = new SocketMemory(buffer);
            ReadOnlyMemory<byte> rest = lent.Memory[..used];
            while (!rest.IsEmpty)
                rest = rest[await socket.SendAsync(rest, cancel).ConfigureAwait(false)..];

            // Do not do this in a finally block: after a failed send the buffer may still be in use.
            lent.Clear();
            Pool.Return(buffer);
        }
    }

    private (byte[]? Buffer, int Used) TakeOldest()
    {
        if (_full is { Count: > 0 })
            return _full.Dequeue();
        (byte[]? Buffer, int Used) current = (_buffer, _used);
        (_buffer, _used) = (null, 0);
        return current;
    }
}
