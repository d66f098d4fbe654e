using Predastore.Actors.Backups.Repositories;

namespace Predastore.Actors.Tests.Backups;

public sealed class BlockSealSpecs
{
    [Theory]
    [InlineData(1)]
    [InlineData(65_535)]
    [InlineData(65_536)]
    [InlineData(65_537)]
    [InlineData(330_000)]
    public void Uncompressed_block_should_open_with_the_ordinary_decoder(int length)
    {
        byte[] plain = new byte[length];
        new Random(length).NextBytes(plain);
        var seal = new BlockSeal(RowsKey.Public, "layer");
        Assert.Equal(plain, seal.Open(1, 2, seal.SealUncompressed(1, 2, plain)));
    }
}
