using Predastore.Shards.Compression;

namespace Predastore.Testing;

/// <summary>Compressed data in memory, with both ways to read it.</summary>
public sealed record StoredBlocks(byte[] Bytes, int Size)
{
    public BlockLayout Layout => new(Size, Bytes.Length);

    public static async Task<StoredBlocks> OfAsync(byte[] body, FrameCompressor? compressor = null, int readBytes = 64 << 10)
    {
        using var blocks = await CompressingStream.OpenAsync(new MemoryStream(body), compressor ?? Zstd.Compress, default);
        return new StoredBlocks(await ReadAllAsync(blocks, readBytes), body.Length);
    }

    /// <summary>Follows the block headers.</summary>
    public async Task<byte[]> ReadForwardAsync()
    {
        using var logical = new DecompressingStream(new MemoryStream(Bytes), Layout);
        return await ReadAllAsync(logical, 100_000);
    }

    /// <summary>Finds the first block in the index.</summary>
    public async Task<byte[]> ReadBlockAsync(long block, long end)
    {
        (long from, long to) = await Layout.LocateAsync(block, end, (offset, entries) =>
        {
            Bytes.AsMemory((int)offset, entries.Length).CopyTo(entries);
            return Task.CompletedTask;
        });
        byte[] logical = new byte[Layout.SizeOf(block)];
        await BlockDecoder.ReadAsync(new MemoryStream(Bytes, (int)from, (int)(to - from)), block, logical, default);
        return logical;
    }

    private static async Task<byte[]> ReadAllAsync(Stream stream, int readBytes)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[readBytes];
        for (int count; (count = await stream.ReadAsync(buffer)) > 0;)
            all.Write(buffer, 0, count);
        return all.ToArray();
    }
}
