using Predastore.Shards.Compression;
using Predastore.Testing;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Actors.Tests.Fuzz;

/// <summary>The blocks and the index of a compressed object.</summary>
public sealed partial class FuzzSpecs
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Compressed_data_should_give_its_own_bytes_or_an_error(bool usesIndex)
    {
        // Short frames, so that many edits hit a header or the index. The last block is uncompressed.
        const int Block = BlockLayout.BlockBytes;
        byte[] body = new byte[(2 * Block) + 10];
        Compressible.Text(600, 1).CopyTo(body, Block - 300);
        await FuzzAsync((await StoredBlocks.OfAsync(body)).Bytes, async bytes =>
        {
            var stored = new StoredBlocks(bytes, body.Length);
            byte[] read = usesIndex ? await stored.ReadBlockAsync(1, 2) : await stored.ReadForwardAsync();
            Assert.True(body.AsSpan(usesIndex ? Block..^10 : ..).SequenceEqual(read));
            return true;
        });
    }
}
