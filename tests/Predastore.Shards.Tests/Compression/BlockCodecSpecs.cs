using System.Buffers.Binary;
using CsCheck;
using Predastore.Shards.Compression;
using Predastore.Testing;

namespace Predastore.Shards.Tests.Compression;

public sealed class BlockCodecSpecs
{
    private const int Block = BlockLayout.BlockBytes;

    private static readonly int[] ReadBytes = [7, 8192, 70_000];

    [Fact]
    public Task Every_block_should_read_back_forward_and_through_the_index()
        => Gen.Select(Gen.Int[1, 4], Gen.OneOf(Gen.Int[-1, 1], Gen.Int[5000 - Block, 0]), Gen.Int[0, 2])
            .Seeded().SampleAsync(async (blocks, rest, reader) =>
            {
                byte[] body = Compressible.Mixed((blocks * Block) + rest, rest);
                StoredBlocks stored = await StoredBlocks.OfAsync(body, readBytes: ReadBytes[reader]);
                Assert.Equal(body, await stored.ReadForwardAsync());
                foreach ((int block, byte[] expected) in body.Chunk(Block).Index())
                    for (int end = block + 1; end <= stored.Layout.Blocks; end++)
                        Assert.Equal(expected, await stored.ReadBlockAsync(block, end));
            }, iter: 16, threads: 1);

    [Theory]
    [InlineData(5000, 0, false)]
    [InlineData(Block, 0, false)]
    [InlineData(3 * Block, Block / 9, false)]
    [InlineData(3 * Block, Block / 6, true)]
    public async Task First_block_should_decide_by_an_eighth(int size, int zeros, bool isCompressed)
    {
        byte[] body = new byte[size];
        new Random(1).NextBytes(body.AsSpan(zeros..Math.Min(size, Block)));
        StoredBlocks stored = await StoredBlocks.OfAsync(body);
        Assert.Equal(body, isCompressed ? await stored.ReadForwardAsync() : stored.Bytes);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Frame_of_other_bytes_should_not_be_stored(int faulty)
    {
        byte[] body = Compressible.Text(3 * Block, 1);
        int calls = 0;
        StoredBlocks stored = await StoredBlocks.OfAsync(
            body, (logical, frame) => Zstd.Compress(calls++ == faulty ? [.. logical[1..], 0] : logical, frame));
        Assert.Equal(body, faulty == 0 ? stored.Bytes : await stored.ReadForwardAsync());
    }

    [Fact]
    public async Task Index_that_points_to_another_block_should_be_an_error()
    {
        StoredBlocks stored = await StoredBlocks.OfAsync(Compressible.Text(3 * Block, 1));
        stored.Bytes.AsSpan((int)stored.Layout.IndexOffset, BlockLayout.IndexEntryBytes).Clear();
        await Assert.ThrowsAsync<InvalidDataException>(() => stored.ReadBlockAsync(1, 2));
    }

    [Theory]
    [InlineData(1, 2, 8)]
    [InlineData(0, 20_000, 1)]
    [InlineData(5, 20_000, 3)]
    public async Task Range_should_need_few_index_entries(long first, long end, int entriesMax)
    {
        var layout = new BlockLayout(5L << 30, 1L << 30);
        int read = 0;
        (long, long) found = await layout.LocateAsync(first, end, (offset, entries) =>
        {
            for (int at = 0; at < entries.Length; at += 8, read++)
                BinaryPrimitives.WriteInt64LittleEndian(entries.Span[at..], 1000 * (offset + at + 8 - layout.IndexOffset) / 8);
            return Task.CompletedTask;
        });
        Assert.Equal((1000 * first, 1000 * end), found);
        Assert.InRange(read, 1, entriesMax);
    }

    [Fact]
    public async Task Frame_that_is_larger_than_its_block_should_be_refused_without_an_allocation()
    {
        byte[] bytes = new byte[4096], logical = new byte[Block];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Zstd.Compress(new byte[16 << 20], bytes.AsSpan(BlockLayout.HeaderBytes)));
        long before = GC.GetAllocatedBytesForCurrentThread();
        Task read = BlockDecoder.ReadAsync(new MemoryStream(bytes), 0, logical, default).AsTask();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Block);
        await Assert.ThrowsAsync<InvalidDataException>(() => read);
    }

    [Fact]
    public void Both_libraries_should_read_the_frames_of_each_other()
    {
        Assert.NotNull(Zstd.Native);
        byte[] body = Compressible.Mixed(Block, 1), frame = new byte[Block], byNet = new byte[Block], byNative = new byte[Block];
        Assert.Equal(Block, Zstd.DecompressPortably(frame.AsSpan(0, Zstd.Compress(body, frame)), byNet));
        Assert.True(Zstd.TryDecompress(frame.AsSpan(0, Zstd.CompressPortably(body, frame)), byNative));
        Assert.Equal(body, byNet);
        Assert.Equal(body, byNative);
        Assert.Equal(-1, Zstd.DecompressPortably(frame.AsSpan(0, 100), byNet));
    }

    // The file was written from the documented format with the zstd command: two frames, and one uncompressed block.
    [Fact]
    public async Task Golden_blocks_should_read_the_same()
    {
        byte[] body = [.. Enumerable.Range(0, (2 * Block) + 100).Select(at => (byte)(at % 251))];
        var stored = new StoredBlocks(Golden.Bytes("level-5/three-blocks.bin"), body.Length);
        Assert.Equal(body, await stored.ReadForwardAsync());
        Assert.Equal(body[Block..^100], await stored.ReadBlockAsync(1, 2));
    }
}
