using System.Buffers;

namespace Predastore.Shards.Codec;

/// <summary>
/// A pooled array with counted references. Its owner writes each byte only once. So a stream that is asked to read into its
/// memory may keep a reference, and hash the bytes later without a copy. A stream that changes what an inner stream has read
/// must use a buffer of its own. Thread-safe.
/// </summary>
/// <param name="length">In bytes. The caller holds the first reference.</param>
public sealed class SharedBuffer(int length) : MemoryManager<byte>
{
    private byte[]? _array = TransferArrays.Pool.Rent(length);
    private int _references = 1;

    /// <summary>The memory that a reference keeps from the pool.</summary>
    internal int ArrayBytes => TransferArrays.LengthFor(length);

    private ArraySegment<byte> Bytes => new(_array ?? throw new ObjectDisposedException(nameof(SharedBuffer)), 0, length);

    /// <summary>Gives one reference back; the last one returns the array.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0 && Interlocked.Exchange(ref _array, null) is { } array)
            TransferArrays.Pool.Return(array);
    }

    public override Span<byte> GetSpan() => Bytes;

    public override MemoryHandle Pin(int elementIndex = 0) => Bytes.AsMemory(elementIndex).Pin();

    // The handle pins the array itself.
    public override void Unpin()
    {
    }

    /// <summary>Adds a reference.</summary>
    public void Retain() => Interlocked.Increment(ref _references);

    protected override bool TryGetArray(out ArraySegment<byte> segment)
    {
        segment = Bytes;
        return true;
    }

    protected override void Dispose(bool disposing) => Release();
}
