using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>Plain bytes of a range that was sealed under an inner key. Pooled, and zeroed when disposed.</summary>
internal sealed class InnerPiece : IPiece
{
    /// <summary>Chunks that a piece covers at most, so that it needs no more bytes than other pieces.</summary>
    private const int ChunksMax = 15;

    private readonly int _length;
    private readonly int _skip;
    private byte[]? _array;

    private InnerPiece(byte[] array, int skip, int length) => (_array, _skip, _length) = (array, skip, length);

    /// <inheritdoc/>
    public int Length => _length;

    /// <inheritdoc/>
    public int CopyTo(int position, Memory<byte> destination)
    {
        byte[] array = _array ?? throw new ObjectDisposedException(nameof(InnerPiece));
        (int chunk, int inChunk) = Math.DivRem(_skip + position, ChunkLayout.PlainBytesMax);
        int count = Math.Min(destination.Length, Math.Min(ChunkLayout.PlainBytesMax - inChunk, _length - position));
        array.AsMemory((chunk * ChunkLayout.SealedBytesMax) + inChunk, count).CopyTo(destination);
        return count;
    }

    /// <summary>Bytes from an offset on that one piece covers, so that no chunk is read for two pieces.</summary>
    /// <param name="offset">Plain offset in the write.</param>
    /// <param name="pieceBytesMax">Bytes of a piece at most; one chunk where it is less.</param>
    public static long RoomAt(long offset, int pieceBytesMax)
        => (Math.Clamp(pieceBytesMax / ChunkLayout.PlainBytesMax, 1, ChunksMax) * (long)ChunkLayout.PlainBytesMax) - (offset % ChunkLayout.PlainBytesMax);

    /// <summary>Reads the chunks of a range and opens them.</summary>
    /// <param name="key">The object's inner key.</param>
    /// <param name="salt">Salt of the write.</param>
    /// <param name="size">Plain bytes of the write.</param>
    /// <param name="offset">First plain byte wanted.</param>
    /// <param name="length">Plain bytes wanted, at most <see cref="RoomAt"/>.</param>
    /// <param name="read">Reads stored bytes of the write.</param>
    /// <exception cref="StoreException">The bytes are not those that were sealed.</exception>
    public static async Task<IPiece> ReadAsync(
        InnerKey key, ReadOnlyMemory<byte> salt, long size, long offset, int length, Func<long, int, Task<IPiece>> read)
    {
        long first = offset / ChunkLayout.PlainBytesMax, last = (offset + length - 1) / ChunkLayout.PlainBytesMax;
        long start = first * ChunkLayout.SealedBytesMax;
        int stored = (int)(Math.Min(ChunkLayout.SealedLength(size), (last + 1) * ChunkLayout.SealedBytesMax) - start);
        byte[] array = TransferArrays.Pool.Rent(stored);
        var piece = new InnerPiece(array, (int)(offset % ChunkLayout.PlainBytesMax), length);
        try
        {
            using (IPiece outer = await read(start, stored).ConfigureAwait(false))
            {
                for (int at = 0; at < outer.Length;)
                    at += outer.CopyTo(at, array.AsMemory(at));
            }

            Open(key, salt.Span, array.AsSpan(0, stored), first, ChunkLayout.CountOf(size) - 1);
            return piece;
        }
        catch
        {
            piece.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _array, null) is not { } rented)
            return;
        CryptographicOperations.ZeroMemory(rented);
        TransferArrays.Pool.Return(rented);
    }

    private static void Open(InnerKey key, ReadOnlySpan<byte> salt, Span<byte> chunks, long number, long last)
    {
        using ChunkCipher cipher = key.CreateCipher(salt);
        for (int at = 0; at < chunks.Length; at += ChunkLayout.SealedBytesMax, number++)
        {
            if (!cipher.TryOpen(number, number == last, chunks[at..Math.Min(chunks.Length, at + ChunkLayout.SealedBytesMax)]))
                throw new StoreException(StoreFailure.Damaged,
                    $"Chunk {number} of the object cannot be decrypted with its SSE key.");
        }
    }
}
