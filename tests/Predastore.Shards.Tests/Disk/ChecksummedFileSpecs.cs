using Predastore.Shards.Disk;

namespace Predastore.Shards.Tests.Disk;

public sealed class ChecksummedFileSpecs
{
    [Fact]
    public void Content_should_come_back_and_any_damage_be_noticed()
    {
        var random = new Random(1);
        for (int length = 1; length < 300; length++)
        {
            byte[] content = new byte[length];
            random.NextBytes(content);
            byte[] file = ChecksummedFile.Encode(content);

            Assert.Equal(content, ChecksummedFile.TryDecode(file));
            Assert.Null(ChecksummedFile.TryDecode(file.AsSpan(0, random.Next(file.Length))));
            Assert.Null(ChecksummedFile.TryDecode(new byte[length]));
            Assert.Null(ChecksummedFile.TryDecode([.. Enumerable.Repeat(byte.MaxValue, length)]));
            file[random.Next(file.Length)] ^= (byte)random.Next(1, 256);
            Assert.Null(ChecksummedFile.TryDecode(file));
        }
    }
}
