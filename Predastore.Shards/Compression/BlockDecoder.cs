using System.Buffers.Binary;

namespace Predastore.Shards.Compression;

/// <summary>Reads the blocks of <see cref="BlockLayout"/>. Whatever they contain, it needs the memory of one block.</summary>
public static class BlockDecoder
{
    /// <summary>Reads and verifies the next block of a stream, and returns its stored length.</summary>
    /// <param name="stored">Positioned at the header of the block.</param>
    /// <param name="block">The number that the block must have.</param>
    /// <param name="logical">Exactly as long as the block must be. After an exception its content must not be used.</param>
    /// <param name="cancel">Ends the read.</param>
    /// <exception cref="InvalidDataException">The block is corrupted, truncated, or another one.</exception>
    public static async ValueTask<int> ReadAsync(Stream stored, long block, Memory<byte> logical, CancellationToken cancel)
    {
        byte[] header = new byte[BlockLayout.HeaderBytes];
        bool isValid = await TryFillAsync(stored, header, cancel).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32LittleEndian(header);
        isValid = isValid && length > 0 && length <= logical.Length
            && await TryReadPayloadAsync(stored, length, logical, cancel).ConfigureAwait(false)
            && BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(4)) == BlockLayout.ChecksumOf(block, logical.Span);
        return isValid ? header.Length + length : throw new InvalidDataException($"compressed block {block} is corrupted");
    }

    private static async ValueTask<bool> TryFillAsync(Stream stored, Memory<byte> buffer, CancellationToken cancel)
        => await stored.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel).ConfigureAwait(false)
            == buffer.Length;

    private static async ValueTask<bool> TryReadPayloadAsync(
        Stream stored, int length, Memory<byte> logical, CancellationToken cancel)
    {
        if (length == logical.Length)
            return await TryFillAsync(stored, logical, cancel).ConfigureAwait(false);
        byte[] frame = TransferArrays.Pool.Rent(length);
        try
        {
            return await TryFillAsync(stored, frame.AsMemory(0, length), cancel).ConfigureAwait(false)
                && Zstd.TryDecompress(frame.AsSpan(0, length), logical.Span);
        }
        finally
        {
            TransferArrays.Pool.Return(frame);
        }
    }
}
