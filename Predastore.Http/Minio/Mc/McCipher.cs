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
///     41       see <see cref="MinioFragments"/>
/// </code>
/// </summary>
internal static class McCipher
{
    private const int SaltBytes = 32, HeaderBytes = 41, KeyBytes = 32;
    private const byte ArgonAes = 0, ArgonChaCha = 1, Pbkdf2Aes = 2;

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
        using MinioFragments cipher = CipherOf(key, header);
        return [.. header, .. cipher.Encrypt(plain)];
    }

    private static MinioFragments CipherOf(byte[] key, byte[] header)
        => new(key, header.AsSpan((SaltBytes + 1)..HeaderBytes), isChaCha: header[SaltBytes] == ArgonChaCha);

    /// <summary>Decrypts the body of a caller who has proved his key.</summary>
    /// <exception cref="IamError">It is not encrypted with this secret.</exception>
    public static async Task<byte[]> OpenAsync(string secret, byte[] body, CancellationToken cancel)
    {
        if (body.Length < HeaderBytes + MinioCipher.TagBytes || body[SaltBytes] is not (ArgonAes or ArgonChaCha or Pbkdf2Aes))
            throw Unreadable();
        using MinioFragments cipher = CipherOf(
            body[SaltBytes] == Pbkdf2Aes ? Pbkdf2(secret, body) : await ArgonAsync(secret, body, cancel), body);
        try
        {
            return cipher.Decrypt(body.AsSpan(HeaderBytes));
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
}
