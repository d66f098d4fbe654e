using Predastore.Actors.Backups.Repositories;

namespace Predastore.Actors.Tests.Backups;

public sealed class BlockCipherSpecs
{
    [Theory]
    [InlineData(1)]
    [InlineData(65_535)]
    [InlineData(65_536)]
    [InlineData(65_537)]
    [InlineData(330_000)]
    public void Uncompressed_block_should_decrypt_with_the_ordinary_decoder(int length)
    {
        byte[] plain = new byte[length];
        new Random(length).NextBytes(plain);
        var cipher = new BlockCipher(RowsKey.Public, "layer");
        Assert.Equal(plain, cipher.Decrypt(1, 2, cipher.EncryptUncompressed(1, 2, plain)));
    }
}
