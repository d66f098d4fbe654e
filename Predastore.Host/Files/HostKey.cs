using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;

namespace Predastore.Host.Files;

/// <summary>One point of the line that hides a <see cref="HostKey"/>.</summary>
/// <param name="Key">The ID of that key.</param>
/// <param name="Generation">Names the line. Shares of different generations do not fit together.</param>
/// <param name="X">Random, and the same for all directories on one drive.</param>
/// <param name="Y">Unsigned, little-endian.</param>
internal sealed record KeyShare(Guid Key, long Generation, Guid X, byte[] Y);

/// <summary>
/// The random key under which a host keeps its key files. It is stored only as shares of Shamir's scheme, of which any two give
/// it, and one does not: each is a point on the line <c>y = key + slope * x</c> modulo 2^521 - 1. The slope follows from the key
/// and the generation, so a new drive can get a share without a change to the others.
/// <code>
/// An encrypted file   key ID 16, nonce 12, AES-256-GCM tag 16, ciphertext
/// </code>
/// </summary>
internal sealed class HostKey
{
    private const int KeyBytes = 32, SlopeBytes = 96, NonceAt = 16, TagAt = 28, TextAt = 44;

    private static readonly BigInteger Prime = BigInteger.Pow(2, 521) - 1;

    private readonly byte[] _secret;

    private HostKey(byte[] secret) => (_secret, Id) = (secret, new Guid(Derive(secret, "id"u8, NonceAt)));

    public Guid Id { get; }

    public static HostKey Generate() => new(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>The keys that these shares give. A damaged or foreign share spoils nothing.</summary>
    public static HostKey[] Combine(IEnumerable<KeyShare> shares) =>
    [
        .. shares.GroupBy(share => share.Key).Select(same => same
            .SelectMany(one => same.Where(other => other.Generation == one.Generation && other.X != one.X), Through)
            .FirstOrDefault(key => key?.Id == same.Key)).OfType<HostKey>(),
    ];

    public KeyShare ShareOf(long generation, Guid x)
    {
        Span<byte> label = [.. "slope"u8, 0, 0, 0, 0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt64BigEndian(label[^sizeof(long)..], generation);
        BigInteger y = (Number(_secret) + (Number(Derive(_secret, label, SlopeBytes)) * Number(x.ToByteArray()))) % Prime;
        return new(Id, generation, x, y.ToByteArray(isUnsigned: true));
    }

    public byte[] Encrypt(ReadOnlySpan<byte> content)
    {
        byte[] file = new byte[TextAt + content.Length];
        Id.TryWriteBytes(file);
        RandomNumberGenerator.Fill(file.AsSpan(NonceAt..TagAt));
        using AesGcm cipher = Cipher();
        cipher.Encrypt(file.AsSpan(NonceAt..TagAt), content, file.AsSpan(TextAt), file.AsSpan(TagAt..TextAt));
        return file;
    }

    /// <summary>Null if the file is damaged, or encrypted with another key.</summary>
    public byte[]? TryDecrypt(ReadOnlySpan<byte> file)
    {
        if (file.Length < TextAt || new Guid(file[..NonceAt]) != Id)
            return null;
        byte[] content = new byte[file.Length - TextAt];
        try
        {
            using AesGcm cipher = Cipher();
            cipher.Decrypt(file[NonceAt..TagAt], file[TextAt..], file[TagAt..TextAt], content);
            return content;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static HostKey? Through(KeyShare one, KeyShare other)
    {
        (BigInteger x1, BigInteger x2) = (Number(one.X.ToByteArray()), Number(other.X.ToByteArray()));
        BigInteger inverse = BigInteger.ModPow(x2 - x1 + Prime, Prime - 2, Prime);
        BigInteger atZero = ((Number(one.Y) * x2) + (Number(other.Y) * (Prime - x1))) * inverse % Prime;
        byte[] secret = new byte[KeyBytes];
        return atZero.TryWriteBytes(secret, out _, isUnsigned: true) ? new HostKey(secret) : null;
    }

    private static BigInteger Number(byte[] bytes) => new(bytes, isUnsigned: true);

    private static byte[] Derive(byte[] secret, ReadOnlySpan<byte> label, int bytes)
        => HKDF.Expand(HashAlgorithmName.SHA256, secret, bytes, [.. "predastore host key "u8, .. label]);

    private AesGcm Cipher() => new(Derive(_secret, "files"u8, KeyBytes), TextAt - TagAt);
}
