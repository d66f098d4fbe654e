using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>Authenticated plain bytes on their way out. Disposed once.</summary>
internal interface IPiece : IDisposable
{
    int Length { get; }

    /// <summary>Writes some of the bytes from a position on, and returns how many.</summary>
    /// <exception cref="DeferredDecryptionException">They are damaged, and the destination must not be used.</exception>
    int CopyTo(int position, Memory<byte> destination);

    /// <summary>Does the costly work of <see cref="CopyTo"/> now, and may throw like it.</summary>
    void Decode()
    {
    }
}

/// <summary>Plain bytes of one range, still lying in the runs of their shards.</summary>
internal sealed class PlainPiece(List<CellSlice> slices, int length, ShardRuns runs) : IPiece
{
    /// <inheritdoc/>
    public int Length => length;

    /// <inheritdoc/>
    public int CopyTo(int position, Memory<byte> destination)
    {
        int index = 0;
        while (position >= slices[index].Length)
            position -= slices[index++].Length;
        int count = Math.Min(destination.Length, slices[index].Length - position);
        runs.CopyTo(slices[index].Cell, slices[index].ShardOffset + position, destination[..count]);
        return count;
    }

    /// <inheritdoc/>
    public void Decode() => runs.Decode();

    /// <inheritdoc/>
    public void Dispose() => runs.Dispose();
}

/// <summary>Plain bytes of inline data, or of a decompressed block. It disposes their owner.</summary>
internal sealed class MemoryPiece(ReadOnlyMemory<byte> bytes, IDisposable? owner = null) : IPiece
{
    /// <inheritdoc/>
    public int Length => bytes.Length;

    /// <inheritdoc/>
    public int CopyTo(int position, Memory<byte> destination)
    {
        int count = Math.Min(destination.Length, Length - position);
        bytes.Slice(position, count).CopyTo(destination);
        return count;
    }

    /// <inheritdoc/>
    public void Dispose() => owner?.Dispose();
}
