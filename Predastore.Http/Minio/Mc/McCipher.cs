using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Konscious.Security.Cryptography;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// The bodies that MinIO's admin clients encrypt with the caller's secret key.
/// <code>
/// offset size  field
///      0   32  salt
///     32    1  kind: 0 Argon2id and AES-GCM, 1 Argon2id and ChaCha20-Poly1305, 2 PBKDF2 and AES-GCM
///     33    8  nonce
///     41       fragments of 16 KiB, each with a tag of 16 bytes. The last one may be shorter.
/// </code>
/// The nonce of a fragment ends in its number from 1 on, 4 bytes little-endian. Its associated data is one byte, 0x80 for the
/// last fragment, and the tag of an empty fragment number 0.
/// </summary>
internal static class McCipher
{
    private const int SaltBytes = 32, HeaderBytes = 41, FragmentBytes = 16 << 10, TagBytes = 16, KeyBytes = 32;
    private const byte ArgonAes = 0, ArgonChaCha = 1, Pbkdf2Aes = 2, Last = 0x80;

    // Argon2id takes 64 MiB for each key, so only one is made at a time.
    private static readonly SemaphoreSlim Turn = new(1);
    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(30);

    /// <summary>Encrypts an answer. Only Go's madmin reads this kind, which needs no memory.</summary>
    public static byte[] Seal(string secret, ReadOnlySpan<byte> plain)
    {
        byte[] header = NewHeader(Pbkdf2Aes);
        return Seal(Pbkdf2(secret, header), header, plain);
    }

    /// <summary>Encrypts an answer so that the client with this User-Agent can read it.</summary>
    public static async Task<byte[]> SealForAsync(string userAgent, string secret, byte[] plain, CancellationToken cancel)
    {
        if (userAgent.Contains("madmin", StringComparison.Ordinal))
            return Seal(secret, plain);
        byte[] header = NewHeader(ArgonAes);
        return Seal(await ArgonAsync(secret, header, cancel), header, plain);
    }

    private static byte[] NewHeader(byte kind)
    {
        byte[] header = RandomNumberGenerator.GetBytes(HeaderBytes);
        header[SaltBytes] = kind;
        return header;
    }

    private static byte[] Seal(byte[] key, byte[] header, ReadOnlySpan<byte> plain)
    {
        int fragments = Math.Max(1, (plain.Length + FragmentBytes - 1) / FragmentBytes);
        byte[] body = new byte[HeaderBytes + plain.Length + (fragments * TagBytes)];
        header.CopyTo(body, 0);
        using var cipher = new Fragments(key, body);
        for (int at = 0; at < fragments; at++)
        {
            ReadOnlySpan<byte> part = plain[(at * FragmentBytes)..Math.Min(plain.Length, (at + 1) * FragmentBytes)];
            cipher.Seal(at + 1, at == fragments - 1, part, body.AsSpan(HeaderBytes + (at * (FragmentBytes + TagBytes))));
        }

        return body;
    }

    /// <summary>Decrypts the body of a caller who has proved his key.</summary>
    /// <exception cref="IamError">It is not encrypted with this secret.</exception>
    public static async Task<byte[]> OpenAsync(string secret, byte[] body, CancellationToken cancel)
    {
        if (body.Length < HeaderBytes + TagBytes || body[SaltBytes] is not (ArgonAes or ArgonChaCha or Pbkdf2Aes))
            throw Unreadable();
        using var cipher = new Fragments(
            body[SaltBytes] == Pbkdf2Aes ? Pbkdf2(secret, body) : await ArgonAsync(secret, body, cancel), body);
        byte[][] fragments = [.. body.Skip(HeaderBytes).Chunk(FragmentBytes + TagBytes)];
        try
        {
            return fragments[^1].Length < TagBytes
                ? throw Unreadable()
                : [.. fragments.SelectMany((fragment, at) => cipher.Open(at + 1, at == fragments.Length - 1, fragment))];
        }
        catch (CryptographicException)
        {
            throw Unreadable();
        }
    }

    private static IamError Unreadable()
        => IamError.Invalid("The body is not encrypted with the secret key that signed the request.");

    private static byte[] Pbkdf2(string secret, byte[] body)
        => Rfc2898DeriveBytes.Pbkdf2(secret, body.AsSpan(0, SaltBytes), 8192, HashAlgorithmName.SHA256, KeyBytes);

    private static async Task<byte[]> ArgonAsync(string secret, byte[] body, CancellationToken cancel)
    {
        if (!await Turn.WaitAsync(TurnMax, cancel))
            throw new IamError("SlowDown", 503, "Too many encrypted calls are queued. Retry the request.");
        try
        {
            using var argon = new Argon2id(Encoding.UTF8.GetBytes(secret))
            {
                Salt = body[..SaltBytes],
                Iterations = 1,
                MemorySize = 64 << 10,
                DegreeOfParallelism = 4,
            };
            return await argon.GetBytesAsync(KeyBytes);
        }
        finally
        {
            Turn.Release();
        }
    }

    private sealed class Fragments : IDisposable
    {
        private readonly AesGcm? _aes;
        private readonly ChaCha20Poly1305? _chaCha;
        private readonly byte[] _nonce = new byte[12], _associated = new byte[1 + TagBytes];

        public Fragments(byte[] key, byte[] body)
        {
            body.AsSpan((SaltBytes + 1)..HeaderBytes).CopyTo(_nonce);
            (_aes, _chaCha) = body[SaltBytes] == ArgonChaCha
                ? (null, new ChaCha20Poly1305(key))
                : (new AesGcm(key, TagBytes), (ChaCha20Poly1305?)null);
            _aes?.Encrypt(_nonce, [], [], _associated.AsSpan(1));
            _chaCha?.Encrypt(_nonce, [], [], _associated.AsSpan(1));
        }

        public void Seal(int number, bool isLast, ReadOnlySpan<byte> plain, Span<byte> output)
        {
            Begin(number, isLast);
            _aes!.Encrypt(_nonce, plain, output[..plain.Length], output.Slice(plain.Length, TagBytes), _associated);
        }

        public byte[] Open(int number, bool isLast, ReadOnlySpan<byte> fragment)
        {
            Begin(number, isLast);
            byte[] plain = new byte[fragment.Length - TagBytes];
            _aes?.Decrypt(_nonce, fragment[..^TagBytes], fragment[^TagBytes..], plain, _associated);
            _chaCha?.Decrypt(_nonce, fragment[..^TagBytes], fragment[^TagBytes..], plain, _associated);
            return plain;
        }

        public void Dispose()
        {
            _aes?.Dispose();
            _chaCha?.Dispose();
        }

        private void Begin(int number, bool isLast)
        {
            BinaryPrimitives.WriteInt32LittleEndian(_nonce.AsSpan(8), number);
            _associated[0] = isLast ? Last : (byte)0;
        }
    }
}
