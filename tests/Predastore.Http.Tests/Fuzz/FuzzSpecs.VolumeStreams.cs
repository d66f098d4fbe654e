using Predastore.Http.Minio.Volume;
using Predastore.Http.Tests.Minio.Volume;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>The compressed and encrypted data on MinIO's drives. Most edits get a new checksum or tag.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Volume_S2_stream_should_give_what_a_simple_decoder_gives() => FuzzVolume(
        random =>
        {
            byte[] block = Edit(S2Writer.Block(random, random.Next(random.Pick(20, 400, 3000))).Block, random);
            byte[] stream =
            [
                .. new S2Writer(random).Add(random.Next(30)).Stream,
                .. S2Writer.Chunk(0, [.. S2Writer.Checksum(S2Model.Block(block)), .. block]),
            ];
            stream = random.Next(3) == 0 ? Edit(stream, random) : stream;
            return (Stream: stream, Plain: S2Model.Stream(stream));
        },
        input => input.Stream.Length + (input.Plain?.Length ?? 0) + ((S2.ChunkBytesMax + S2.BlockBytesMax) / BytesPerByteMax),
        input =>
        {
            (byte[] bytes, InvalidDataException? refusal) = AtOnce(S2.DecodeAsync(Pieces.Of(input.Stream)).TryJoinAsync());
            Assert.Equal(input.Plain, refusal is null ? bytes : null);
            if (refusal is not null)
                throw refusal;
        });

    [Fact]
    public void Volume_S2_index_should_give_a_place_before_the_offset_or_be_refused() => FuzzVolume(
        random =>
        {
            long[] numbers = [0, 0, 1, -1, 100, 1 << 16, 1 << 20, int.MaxValue, 1L << 45, (1L << 47) - 1, -(1L << 47)];
            byte[] index = random.Next(3) switch
            {
                0 => random.Pick(MinioSample.All).VersionOf("plain", "indexed.txt").Parts[0].Index.ToArray(),
                1 => S2Writer.Index([.. Enumerable.Range(0, 9).Select(at => ((at * 99L) + random.Next(9), at * 50L))], 100),
                _ => [.. S2Writer.Signed(0, 0, random.Pick(numbers), random.Pick(3, 6, 1 << 16)), (byte)random.Next(2),
                    .. S2Writer.Signed(random.GetItems(numbers, 12))],
            };
            return (Index: Edit(index, random), Offset: random.Pick(0, 500, 5 << 20, XlMeta.PartBytesMax));
        },
        input => input.Index.Length,
        input =>
        {
            (long plain, long compressed) = S2.Seek(input.Index, input.Offset);
            Assert.Equal(S2Model.Seek(input.Index, input.Offset), (plain, compressed));
            Assert.InRange(plain, 0, input.Offset);
            Assert.InRange(compressed, 0, S2.IndexOffsetMax);
        });

    [Fact]
    public void Volume_DARE_stream_should_open_only_if_it_is_whole_and_in_order()
    {
        byte[] key = new Random(1).Bytes(32), whole = new Random(2).Bytes(DareWriter.DataBytes);
        FuzzVolume(
            random =>
            {
                (int cipher, byte[] nonce, uint first) = (random.Next(2), random.Bytes(12), random.Pick(0u, 0u, 7u, 1u << 27));
                byte[][] data = [.. Enumerable.Repeat(whole, random.Pick(0, 0, 1, 2)), whole[..random.Next(1, 40)]];
                byte[][] headers =
                    [.. data.Select((one, at) => DareWriter.Header(cipher, one.Length, nonce, at == data.Length - 1))];
                byte[] valid = Seal(), plain = DareWriter.Join(data);
                if (random.Next(2) == 0)
                {
                    byte[] edited = Edit(valid, random);
                    return (Stream: edited, First: first, Plain: plain, IsValid: edited.AsSpan().SequenceEqual(valid));
                }

                // The only package of a stream may have any cipher and nonce.
                byte[] header = random.Pick(headers), before = [.. header];
                random.FlipBit(header.AsSpan(0, random.Pick(5, DareWriter.HeaderBytes)));
                bool isValid = data.Length == 1 && header is [0x20, 0 or 1, _, _, >= 0x80, ..]
                    && header.AsSpan(2, 2).SequenceEqual(before.AsSpan(2, 2));
                return (Stream: Seal(), First: first, Plain: plain, IsValid: isValid);

                byte[] Seal()
                    => DareWriter.Join(headers.Select((one, at) => DareWriter.Seal(one, data[at], key, first + (uint)at)));
            },
            input => 512 + (input.Stream.Length / 8),
            input =>
            {
                (byte[] bytes, InvalidDataException? refusal) =
                    AtOnce(Dare.DecryptAsync(Pieces.Of(input.Stream), key, input.First).TryJoinAsync());
                Assert.Equal(input.IsValid, refusal is null);
                Assert.True(input.Plain.AsSpan().StartsWith(bytes) && (!input.IsValid || bytes.Length == input.Plain.Length));
                if (input.First == 0)
                    Assert.True(Dare.Decrypt(input.Stream, key).AsSpan().SequenceEqual(input.Plain) && input.IsValid);
                if (refusal is not null)
                    throw refusal;
            });
    }
}
