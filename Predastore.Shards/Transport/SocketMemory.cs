using System.Buffers;

namespace Predastore.Shards.Transport;

/// <summary>
/// Passes a pooled array to a socket indirectly. A socket references the memory of its last send and its last receive, so every
/// idle connection would keep arrays alive that the pool has dropped.
/// </summary>
internal sealed class SocketMemory(byte[] array) : MemoryManager<byte>
{
    private byte[] _array = array;

    /// <summary>Drops the array. The operation must have completed.</summary>
    public void Clear() => _array = [];

    public override Span<byte> GetSpan() => _array;

    public override MemoryHandle Pin(int elementIndex = 0) => _array.AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
    }
}
