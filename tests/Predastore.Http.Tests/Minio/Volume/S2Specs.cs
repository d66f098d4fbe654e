using System.Text;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class S2Specs
{
    [Theory]
    [InlineData("05 10 68656c6c6f", "hello")]
    [InlineData("07 04 6162 05 02", "abababa")]
    [InlineData("05 04 6162 0a 0100", "abbbb")]
    [InlineData("03 04 6162 03 02000000", "aba")]
    [InlineData("0a 04 6162 06 0200 00 63 05 00", "ababcbcbcb")]
    [InlineData("0b 00 61 02 0100 15 00 01", "aaaaaaaaaaa")]
    public void Block_should_give_its_known_bytes(string hex, string plain)
        => Assert.Equal(plain, Encoding.ASCII.GetString(Decode(hex)));

    [Theory]
    [InlineData("02 00 61")]
    [InlineData("01 04 6162")]
    [InlineData("02 04 61")]
    [InlineData("05 00 61 01 00")]
    [InlineData("05 00 61 01 02")]
    [InlineData("02 00 61 02 0000")]
    [InlineData("02 00 61 06 0100")]
    [InlineData("02 00 61 03 ffffffff")]
    [InlineData("01 fc ffffffff 61")]
    [InlineData("80 80 80 80 80 80 80 80 80 00")]
    public void Invalid_block_should_be_refused(string hex) => Assert.Throws<InvalidDataException>(() => Decode(hex));

    [Fact]
    public Task Stream_should_give_its_bytes_from_any_chunk_on() => Rounds.CheckAsync(60, async random =>
    {
        var writer = new S2Writer(random);
        for (int left = random.Next(1, 5); left > 0; left--)
            writer.Add(random.Next(random.Pick(2, 100, 3000, 200_000)));
        (byte[] plain, byte[] stream) = ([.. writer.Plain], [.. writer.Stream]);
        (long at, long start) = random.Pick(writer.Chunks);

        await S2.DecodeAsync(Pieces.Of(stream, random)).ShouldBeAsync(plain);
        await S2.DecodeAsync(Pieces.Of(stream[(int)start..], random)).ShouldBeAsync(plain.AsMemory((int)at));
    });

    // The type of a chunk has no checksum. VersionReader notices by the size if a flip makes it skippable.
    [Fact]
    public Task Damaged_chunk_should_give_no_wrong_bytes() => Rounds.CheckAsync(300, async random =>
    {
        (byte[] plain, byte[] block) = S2Writer.Block(random, random.Next(1, 500));
        byte[] chunk = S2Writer.Chunk(0, [.. S2Writer.Checksum(plain), .. block]);
        await S2.DecodeAsync(Pieces.Of(chunk.AsMemory(0, random.Next(1, chunk.Length)))).ShouldFailWithinAsync([]);
        random.FlipBit(chunk.AsSpan(1));

        (byte[] bytes, InvalidDataException? refusal) = await S2.DecodeAsync(Pieces.Of(chunk)).TryJoinAsync();

        Assert.Equal(refusal is null ? plain : [], bytes);
    });

    [Fact]
    public void Seek_should_find_the_last_chunk_at_or_before_an_offset() => Rounds.Check(300, random =>
    {
        (int step, bool isRegular) = (random.Pick(1, 1000, 1 << 20, 4 << 20), random.Next(2) == 0);
        List<(long Plain, long Compressed)> entries = [(isRegular ? 0 : random.Next(3), random.Next(20))];
        for (int left = random.Next(30); left > 0; left--)
        {
            entries.Add((entries[^1].Plain + (isRegular ? step : random.Next(1, 3 * step)),
                entries[^1].Compressed + random.Next(1, 2 * step)));
        }

        long offset = Math.Max(0, random.Pick(entries).Plain + random.Pick(-1, 0, 1, random.Next(step)));

        Assert.Equal(entries.LastOrDefault(entry => entry.Plain <= offset), S2.Seek(S2Writer.Index(entries, step), offset));
    });

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public void Index_of_MinIO_should_list_each_mebibyte(string release)
    {
        XlPart part = MinioSample.Of(release).VersionOf("plain", "indexed.txt").Parts[0];

        Assert.Equal((0L, 10L), S2.Seek(part.Index.Span, (1 << 20) - 1));
        Assert.Equal(
            Enumerable.Range(0, 9).Select(block => (long)block << 20),
            Enumerable.Range(0, 9).Select(block => S2.Seek(part.Index.Span, (block << 20) + 7).Plain));
    }

    [Fact]
    public void Invalid_index_should_be_refused()
    {
        Assert.Throws<InvalidDataException>(() => S2.Seek(S2Writer.Index([(0, 10), (100, 9)], 100), 200));
        Assert.Throws<InvalidDataException>(() => S2.Seek(S2Writer.Index([(50, 10), (40, 20)], 100), 200));
        Assert.Throws<InvalidDataException>(() => S2.Seek(S2Writer.Index([(0, 10), (100, 20)], 100).AsSpan(..^1), 200));
        Assert.Throws<InvalidDataException>(() => S2.Seek([.. S2Writer.Signed(0, 0, 100, 1), 2, 0, 0], 200));
    }

    [Fact]
    public void Index_should_have_limits()
    {
        Assert.Equal(S2.IndexEntriesMax - 1, S2.Seek(Entries(S2.IndexEntriesMax), long.MaxValue).Plain);
        Assert.Throws<InvalidDataException>(() => S2.Seek(Entries(S2.IndexEntriesMax + 1), 0));
        Assert.Equal(S2.IndexOffsetMax, S2.Seek(S2Writer.Index([(0, S2.IndexOffsetMax)], 1), 0).Compressed);
        Assert.Throws<InvalidDataException>(() => S2.Seek(S2Writer.Index([(0, S2.IndexOffsetMax + 1)], 1), 0));

        static byte[] Entries(int count) => S2Writer.Index([.. Enumerable.Range(0, count).Select(at => ((long)at, (long)at))], 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Block_should_have_a_limit(bool isCompressed)
    {
        await Zeros(S2.BlockBytesMax).ShouldBeAsync(new byte[S2.BlockBytesMax]);
        Assert.Contains("too large", await Zeros(S2.BlockBytesMax + 1).ShouldFailWithinAsync([]));

        IAsyncEnumerable<ReadOnlyMemory<byte>> Zeros(int size)
        {
            byte[] plain = new byte[size];
            byte[] block = [.. S2Writer.Varint(size), 0, 0, 2, 1, 0, 0x1d, 0, .. S2Writer.Number(size - 2 - 65_540, 3)];
            return S2.DecodeAsync(
                Pieces.Of(S2Writer.Chunk(isCompressed ? 0 : 1, [.. S2Writer.Checksum(plain), .. isCompressed ? block : plain])));
        }
    }

    [Fact]
    public async Task Chunk_should_have_a_limit()
    {
        await Literals(S2.ChunkBytesMax).ShouldBeAsync(new byte[(S2.ChunkBytesMax / 2) - 3]);
        Assert.Contains("invalid S2 chunk", await Literals(S2.ChunkBytesMax + 1).ShouldFailWithinAsync([]));

        // After the checksum and the length come a literal of two or three zeros, and literals of one zero.
        static IAsyncEnumerable<ReadOnlyMemory<byte>> Literals(int size)
        {
            int first = 3 - (size % 2), count = first + ((size - 9 - first) / 2);
            byte[] body = [.. S2Writer.Checksum(new byte[count]), .. S2Writer.Varint(count), (byte)((first - 1) << 2)];
            Array.Resize(ref body, size);
            return S2.DecodeAsync(Pieces.Of(S2Writer.Chunk(0, body)));
        }
    }

    private static byte[] Decode(string hex)
    {
        byte[] block = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
        byte[] plain = new byte[S2.PlainLength(block, out _)];
        S2.DecodeBlock(block, plain);
        return plain;
    }
}
