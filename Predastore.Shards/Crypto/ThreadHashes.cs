using System.Security.Cryptography;

namespace Predastore.Shards.Crypto;

/// <summary>
/// Hashes the short inputs of every request. Setting up a context takes longer than that, so each thread keeps one.
/// </summary>
public static class ThreadHashes
{
    // A context is taken out while it is used, so one that has thrown halfway is never used again.
    [ThreadStatic]
    private static IncrementalHash? s_sha256;

    [ThreadStatic]
    private static (byte[]? Key, IncrementalHash? Context) s_hmac;

    /// <summary>The SHA-256 of <paramref name="first"/>, followed by <paramref name="second"/>.</summary>
    public static byte[] Sha256(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default)
    {
        IncrementalHash context = s_sha256 ?? IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        s_sha256 = null;
        context.AppendData(first);
        context.AppendData(second);
        byte[] hash = context.GetHashAndReset();
        s_sha256 = context;
        return hash;
    }

    /// <summary>HMAC-SHA256. The thread keeps its last key, so do not use this for a key that must be erased.</summary>
    public static byte[] HmacSha256(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message)
    {
        (byte[]? kept, IncrementalHash? context) = s_hmac;
        s_hmac = default;
        if (context is null || !CryptographicOperations.FixedTimeEquals(kept, key))
        {
            context?.Dispose();
            (kept, context) = (key.ToArray(), IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key));
        }

        context.AppendData(message);
        byte[] mac = context.GetHashAndReset();
        s_hmac = (kept, context);
        return mac;
    }
}
