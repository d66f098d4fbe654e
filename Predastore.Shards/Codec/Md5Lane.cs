using System.Buffers.Binary;
using System.Runtime.Intrinsics;

namespace Predastore.Shards.Codec;

/// <summary>
/// The MD5 of one message, which is hashed in lockstep with others. Bytes wait in a ring buffer until their room or the digest is
/// wanted. The thread that then hashes them takes the waiting bytes of up to three other lanes along, so nobody waits for a
/// partner. While cores are spare, a pool thread hashes a long message as the caller reads on. One caller at a time.
/// </summary>
/// <param name="group">The other lanes.</param>
/// <param name="bufferBytes">Bytes that may wait: a multiple of 64.</param>
internal sealed class Md5Lane(Md5Lockstep group, int bufferBytes) : IDisposable
{
    private const int BlockBytes = Md5Kernel.BlockBytes;

    // Fewer bytes are not worth the lock of another lane.
    private const int PartnerBytesMin = 4 << 10;

    // A full buffer frees only this much, so that the rest can still be hashed together with other lanes.
    private const int StepBytes = 128 << 10;

    // The thread that holds the lock makes room long before it lets go, so the owner looks again after this time.
    private const int LockWaitMs = 1;

    // Held by whoever hashes this lane's bytes. The owner appends behind them without it.
    private readonly Lock _hashing = new();
    private byte[] _buffer = TransferArrays.Pool.Rent(bufferBytes);
    private Vector128<uint> _state = Md5Kernel.Start;
    private long _length;
    private long _hashed;
    private volatile bool _inBackground;

    /// <summary>Bytes of whole blocks that wait. Without the lock it is a hint.</summary>
    public int Waiting => Buffered / BlockBytes * BlockBytes;

    private int Buffered => (int)(Volatile.Read(ref _length) - Volatile.Read(ref _hashed));

    // From the first byte that is not hashed to the end of the ring.
    private ReadOnlySpan<byte> Unhashed => _buffer.AsSpan((int)(_hashed % bufferBytes)..bufferBytes);

    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            while (Buffered == bufferBytes)
                TryStep(bufferBytes, LockWaitMs);
            int at = (int)(_length % bufferBytes);
            int count = Math.Min(bytes.Length, bufferBytes - Math.Max(at, Buffered));
            bytes[..count].CopyTo(_buffer.AsSpan(at));
            Volatile.Write(ref _length, _length + count);
            bytes = bytes[count..];
        }

        if (!_inBackground && _length > bufferBytes && Waiting >= bufferBytes / 2 && group.HasSpareCores)
        {
            _inBackground = true;
            ThreadPool.UnsafeQueueUserWorkItem(static lane => lane.HashInBackground(), this, preferLocal: false);
        }
    }

    /// <summary>The digest; once, at the end.</summary>
    public byte[] Finish()
    {
        lock (_hashing)
        {
            while (Waiting > 0)
                Step();
        }

        int rest = Buffered;
        Span<byte> last = stackalloc byte[rest + 1 + sizeof(long) <= BlockBytes ? BlockBytes : 2 * BlockBytes];
        last.Clear();
        Unhashed[..rest].CopyTo(last);
        last[rest] = 0x80;
        BinaryPrimitives.WriteInt64LittleEndian(last[^sizeof(long)..], _length * 8);
        byte[] digest = new byte[16];
        Md5Scalar.Append(_state, last).AsByte().CopyTo(digest);
        return digest;
    }

    public void Dispose()
    {
        lock (_hashing)
        {
            if (_buffer.Length > 0)
                TransferArrays.Pool.Return(_buffer);
            (_buffer, _hashed) = ([], _length);
        }
    }

    private void HashInBackground()
    {
        bool hashed = true;
        while (hashed && group.HasSpareCores)
            hashed = TryStep(PartnerBytesMin, waitMs: 0);
        _inBackground = false;
    }

    // Hashes one step if it gets the lock and enough bytes still wait.
    private bool TryStep(int waitingMin, int waitMs)
    {
        if (!_hashing.TryEnter(waitMs))
            return false;
        try
        {
            if (Waiting < waitingMin)
                return false;
            Step();
            return true;
        }
        finally
        {
            _hashing.Exit();
        }
    }

    private void Step() => HashWith([this, .. group.Fullest().Where(TryTake).Take(Md5Kernel.Lanes - 1)]);

    private bool TryTake(Md5Lane other)
    {
        if (other == this || !other._hashing.TryEnter())
            return false;
        if (other.Waiting >= PartnerBytesMin)
            return true;
        other._hashing.Exit();
        return false;
    }

    // Hashes one step, or until one of the lanes has no more, and lets go of the others.
    private void HashWith(Md5Lane[] lanes)
    {
        int count = Math.Min(StepBytes, lanes.Min(lane => Math.Min(lane.Waiting, lane.Unhashed.Length)));
        ReadOnlySpan<byte> Bytes(int lane) => lanes[lane % lanes.Length].Unhashed[..count];
        Span<Vector128<uint>> states = stackalloc Vector128<uint>[Md5Kernel.Lanes];
        for (int lane = 0; lane < lanes.Length; lane++)
            states[lane] = lanes[lane]._state;
        if (lanes.Length == 1)
            states[0] = Md5Scalar.Append(_state, Bytes(0));
        else
            KernelLibrary.AppendFourMd5(states, Bytes(0), Bytes(1), Bytes(2), Bytes(3));
        for (int lane = 0; lane < lanes.Length; lane++)
        {
            lanes[lane]._state = states[lane];
            Volatile.Write(ref lanes[lane]._hashed, lanes[lane]._hashed + count);
            if (lane > 0)
                lanes[lane]._hashing.Exit();
        }
    }
}
