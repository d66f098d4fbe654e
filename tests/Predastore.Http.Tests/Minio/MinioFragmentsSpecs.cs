using System.Security.Cryptography;
using Predastore.Http.Minio;
using Predastore.Http.Tests.Minio.Volume;

namespace Predastore.Http.Tests.Minio;

public sealed class MinioFragmentsSpecs
{
    private const int DataBytes = 16 << 10, FragmentBytes = DataBytes + 16;

    [Fact]
    public void Fragments_should_be_numbered_from_one_and_mark_the_last() => Rounds.Check(30, random =>
    {
        (byte[] key, byte[] nonce, byte[] first) = (random.Bytes(32), random.Bytes(8), new byte[16]);
        byte[] plain = random.Bytes((random.Next(3) * DataBytes) + random.Pick(0, 1, DataBytes - 1));
        byte[][] parts = [.. plain.Chunk(DataBytes).DefaultIfEmpty([])];
        using var aes = new AesGcm(key, 16);
        aes.Encrypt([.. nonce, 0, 0, 0, 0], [], Span<byte>.Empty, first);
        byte[] expected = [.. parts.SelectMany((part, at) =>
        {
            byte[] output = new byte[part.Length + 16], associated = [(byte)(at == parts.Length - 1 ? 0x80 : 0), .. first];
            aes.Encrypt([.. nonce, (byte)(at + 1), 0, 0, 0], part, output.AsSpan(..^16), output.AsSpan(^16), associated);
            return output;
        })];
        using var fragments = new MinioFragments(key, nonce, isChaCha: false);

        Assert.Equal(expected, fragments.Encrypt(plain));
        Assert.Equal(plain, fragments.Decrypt(expected));
    });

    [Fact]
    public void Damaged_fragments_should_be_refused() => Rounds.Check(30, random =>
    {
        using var fragments = new MinioFragments(random.Bytes(32), random.Bytes(8), isChaCha: random.Next(2) == 0);
        byte[] plain = random.Bytes((2 * DataBytes) + random.Pick(1, DataBytes)), body = fragments.Encrypt(plain);
        byte[] flipped = [.. body];
        random.FlipBit(flipped);
        byte[][] damaged =
        [
            flipped, [], body[..(FragmentBytes + random.Pick(0, 1, 15, 16))], body[FragmentBytes..], [.. body, 0],
            [.. body[FragmentBytes..(2 * FragmentBytes)], .. body[..FragmentBytes], .. body[(2 * FragmentBytes)..]],
        ];

        Assert.All(damaged, one => Assert.ThrowsAny<CryptographicException>(() => fragments.Decrypt(one)));
        Assert.Equal(plain, fragments.Decrypt(body));
    });
}
