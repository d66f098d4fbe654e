using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Predastore.Shards.Codec;

/// <summary>
/// The MD5 state of a message, and the bytes that it does not include yet. Bytes in a <see cref="SharedBuffer"/> are borrowed,
/// and others are copied. Not thread-safe, but the blocks of <see cref="Next"/> stay valid while more bytes are added.
/// </summary>
/// <param name="onHeld">Is told each change of <see cref="HeldBytes"/>.</param>
internal sealed class Md5Backlog(Action<int> onHeld)
{
    private const int BlockBytes = Md5Kernel.BlockBytes;

    private readonly Queue<Run> _runs = [];

    // A block that spans two runs. The padding at the end may need a second one.
    private readonly byte[] _partial = new byte[2 * BlockBytes];
    private int _partialBytes;
    private Run? _last;
    private long _length;

    public Vector128<uint> State { get; private set; } = Md5Kernel.Start;

    /// <summary>The whole size of the buffers in which bytes wait.</summary>
    public int HeldBytes { get; private set; }

    public void Add(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        _length += bytes.Length;
        if (!MemoryMarshal.TryGetMemoryManager(bytes, out SharedBuffer? buffer, out int start, out _))
        {
            (buffer, start) = (new SharedBuffer(bytes.Length), 0);
            bytes.CopyTo(buffer.Memory);
        }
        else if (_runs.Count > 0 && _last!.Buffer == buffer && _last.End == start)
        {
            _last.End += bytes.Length;
            return;
        }
        else
        {
            buffer.Retain();
        }

        _runs.Enqueue(_last = new Run(buffer) { Start = start, End = start + bytes.Length });
        Hold(buffer.ArrayBytes);
    }

    /// <summary>The next contiguous blocks to append to <see cref="State"/>. If there are none, no buffer is held.</summary>
    public ReadOnlyMemory<byte> Next()
    {
        while (_runs.TryPeek(out Run? run))
        {
            ReadOnlyMemory<byte> bytes = run.Buffer.Memory[run.Start..run.End];
            if (_partialBytes == 0 && bytes.Length >= BlockBytes)
                return bytes[..(bytes.Length / BlockBytes * BlockBytes)];
            int count = Math.Min(bytes.Length, BlockBytes - _partialBytes);
            bytes.Span[..count].CopyTo(_partial.AsSpan(_partialBytes));
            _partialBytes = (_partialBytes + count) % BlockBytes;
            Advance(count, _partialBytes == 0 ? Md5Scalar.Append(State, _partial.AsSpan(0, BlockBytes)) : State);
        }

        return default;
    }

    /// <summary>Takes the state after some bytes of <see cref="Next"/>.</summary>
    public void Advance(int count, Vector128<uint> state)
    {
        State = state;
        Run run = _runs.Peek();
        run.Start += count;
        if (run.Start == run.End)
            ReleaseFirst();
    }

    /// <summary>The digest; once, when no buffer is held.</summary>
    public byte[] Finish()
    {
        Span<byte> last = _partial.AsSpan(0, _partialBytes + 1 + sizeof(long) <= BlockBytes ? BlockBytes : 2 * BlockBytes);
        last[_partialBytes..].Clear();
        last[_partialBytes] = 0x80;
        BinaryPrimitives.WriteInt64LittleEndian(last[^sizeof(long)..], _length * 8);
        byte[] digest = new byte[16];
        Md5Scalar.Append(State, last).AsByte().CopyTo(digest);
        return digest;
    }

    public void Clear()
    {
        while (_runs.Count > 0)
            ReleaseFirst();
    }

    private void ReleaseFirst()
    {
        SharedBuffer buffer = _runs.Dequeue().Buffer;
        Hold(-buffer.ArrayBytes);
        buffer.Release();
    }

    private void Hold(int bytes)
    {
        HeldBytes += bytes;
        onHeld(bytes);
    }

    private sealed class Run(SharedBuffer buffer)
    {
        public SharedBuffer Buffer => buffer;

        public int Start { get; set; }

        public int End { get; set; }
    }
}
