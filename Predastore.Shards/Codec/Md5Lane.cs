using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.Intrinsics;

namespace Predastore.Shards.Codec;

/// <summary>
/// The MD5 of one message, which is hashed in lockstep with others. Bytes wait in a buffer until that is full or the digest is
/// wanted. The thread that then hashes them takes the waiting bytes of up to three other lanes along. So nobody waits for a
/// partner, and no thread is woken. One caller at a time.
/// </summary>
/// <param name="group">The other lanes.</param>
/// <param name="bufferBytes">Bytes that may wait: a multiple of 64.</param>
internal sealed class Md5Lane(Md5Lockstep group, int bufferBytes) : IDisposable
{
    private const int BlockBytes = Md5Kernel.BlockBytes;

    // Fewer bytes are not worth the lock of another lane.
    private const int PartnerBytesMin = 4 << 10;

    // Held by whoever hashes this lane's bytes. The owner appends behind them without it.
    private readonly Lock _hashing = new();
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(bufferBytes);
    private Vector128<uint> _state = Md5Kernel.Start;
    private long _length;
    private int _hashed;
    private volatile int _filled;

    /// <summary>Bytes of whole blocks that wait. Without the lock it is a hint.</summary>
    public int Waiting => (_filled - _hashed) / BlockBytes * BlockBytes;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _length += bytes.Length;
        while (!bytes.IsEmpty)
        {
            if (_filled == bufferBytes)
                Drain();
            int count = Math.Min(bytes.Length, bufferBytes - _filled);
            bytes[..count].CopyTo(_buffer.AsSpan(_filled));
            _filled += count;
            bytes = bytes[count..];
        }
    }

    /// <summary>The digest; once, at the end.</summary>
    public byte[] Finish()
    {
        Drain();
        Span<byte> last = stackalloc byte[_filled + 1 + sizeof(long) <= BlockBytes ? BlockBytes : 2 * BlockBytes];
        last.Clear();
        _buffer.AsSpan(0, _filled).CopyTo(last);
        last[_filled] = 0x80;
        BinaryPrimitives.WriteInt64LittleEndian(last[^sizeof(long)..], _length * 8);
        byte[] digest = new byte[16];
        Md5Kernel.Append(_state, last).AsByte().CopyTo(digest);
        return digest;
    }

    public void Dispose()
    {
        lock (_hashing)
        {
            if (_buffer.Length > 0)
                ArrayPool<byte>.Shared.Return(_buffer);
            (_buffer, _hashed, _filled) = ([], 0, 0);
        }
    }

    // Leaves less than a block, at the start of the buffer.
    private void Drain()
    {
        lock (_hashing)
        {
            while (Waiting > 0)
                HashWith([this, .. group.Fullest().Where(TryTake).Take(Md5Kernel.Lanes - 1)]);
            _buffer.AsSpan(_hashed.._filled).CopyTo(_buffer);
            (_filled, _hashed) = (_filled - _hashed, 0);
        }
    }

    private bool TryTake(Md5Lane other)
    {
        if (other == this || !other._hashing.TryEnter())
            return false;
        if (other.Waiting >= PartnerBytesMin)
            return true;
        other._hashing.Exit();
        return false;
    }

    // Hashes until one of the lanes has no more, and lets go of the others.
    private void HashWith(Md5Lane[] lanes)
    {
        int count = lanes.Min(lane => lane.Waiting);
        ReadOnlySpan<byte> Bytes(int lane)
            => lanes[lane % lanes.Length]._buffer.AsSpan(lanes[lane % lanes.Length]._hashed, count);
        Span<Vector128<uint>> states = stackalloc Vector128<uint>[Md5Kernel.Lanes];
        for (int lane = 0; lane < lanes.Length; lane++)
            states[lane] = lanes[lane]._state;
        if (lanes.Length == 1)
            states[0] = Md5Kernel.Append(_state, Bytes(0));
        else
            KernelLibrary.AppendFourMd5(states, Bytes(0), Bytes(1), Bytes(2), Bytes(3));
        for (int lane = 0; lane < lanes.Length; lane++)
        {
            lanes[lane]._state = states[lane];
            lanes[lane]._hashed += count;
            if (lane > 0)
                lanes[lane]._hashing.Exit();
        }
    }
}
