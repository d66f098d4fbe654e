using System.Security.Cryptography;

namespace Predastore.Shards.Crypto;

/// <summary>
/// The public half of a key pair that is derived from a recovery passphrase. A store encrypts its master keys to it for each
/// backup, so the passphrase opens backups across rotations, and no host has to know the passphrase.
/// <code>
/// recovery key   format 1 (= 1), salt of the passphrase 16, public P-256 key as SubjectPublicKeyInfo 91
/// sealed keys    recovery key 108, single-use public key 91, AES-256-GCM tag 16, master keys of 32 each
/// cipher key     HKDF-SHA256 of the ECDH secret, with the 199 bytes before the tag as salt. The nonce is zero
/// </code>
/// </summary>
public static class RecoveryKey
{
    /// <summary>The length of the salt.</summary>
    public const int SaltBytes = 16;

    /// <summary>The length of the secret that a passphrase and a salt give.</summary>
    public const int ScalarBytes = 32;

    private const byte Format = 1;
    private const int PublicAt = 1 + SaltBytes, PublicBytes = 91, KeyBytes = PublicAt + PublicBytes;
    private const int TagAt = KeyBytes + PublicBytes, TagBytes = 16, KeysAt = TagAt + TagBytes, NonceBytes = 12;

    /// <summary>The recovery key of a secret.</summary>
    public static byte[] Of(ReadOnlySpan<byte> salt, ReadOnlySpan<byte> secret)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(salt.Length, SaltBytes);
        using ECDiffieHellman pair = PairOf(secret);
        return [Format, .. salt, .. pair.ExportSubjectPublicKeyInfo()];
    }

    /// <summary>True if keys can be sealed to it.</summary>
    public static bool IsValid(ReadOnlySpan<byte> recoveryKey)
    {
        try
        {
            return recoveryKey is [Format, ..] and { Length: KeyBytes } && Seal(recoveryKey, []).Length == KeysAt;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>The salt that opens sealed keys; null if there are none, or they have an unknown format.</summary>
    public static byte[]? SaltOf(ReadOnlySpan<byte> sealedKeys)
        => sealedKeys is [Format, ..] and { Length: > KeysAt } ? sealedKeys[1..PublicAt].ToArray() : null;

    /// <summary>The master keys, one after the other; null if the secret is wrong, or the bytes are damaged.</summary>
    public static byte[]? Open(ReadOnlySpan<byte> sealedKeys, ReadOnlySpan<byte> secret)
    {
        if (SaltOf(sealedKeys) is null)
            return null;
        try
        {
            byte[] keys = new byte[sealedKeys.Length - KeysAt];
            using ECDiffieHellman pair = PairOf(secret);
            using AesGcm cipher = CipherOf(pair, sealedKeys[KeyBytes..TagAt], sealedKeys[..TagAt]);
            cipher.Decrypt(new byte[NonceBytes], sealedKeys[KeysAt..], sealedKeys[TagAt..KeysAt], keys);
            return keys;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    internal static byte[] Seal(ReadOnlySpan<byte> recoveryKey, ReadOnlySpan<byte> keys)
    {
        using var once = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        byte[] all = [.. recoveryKey, .. once.ExportSubjectPublicKeyInfo(), .. new byte[TagBytes + keys.Length]];
        using AesGcm cipher = CipherOf(once, recoveryKey[PublicAt..], all.AsSpan(0, TagAt));
        cipher.Encrypt(new byte[NonceBytes], keys, all.AsSpan(KeysAt), all.AsSpan(TagAt, TagBytes));
        return all;
    }

    private static ECDiffieHellman PairOf(ReadOnlySpan<byte> secret)
    {
        // Without its highest bit, the scalar is below the order of the curve.
        byte[] scalar = secret.ToArray();
        scalar[0] &= 0x7F;
        return ECDiffieHellman.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
    }

    private static AesGcm CipherOf(ECDiffieHellman own, ReadOnlySpan<byte> theirs, ReadOnlySpan<byte> header)
    {
        using var other = ECDiffieHellman.Create();
        other.ImportSubjectPublicKeyInfo(theirs, out _);
        using ECDiffieHellmanPublicKey point = other.PublicKey;
        byte[] key = HKDF.DeriveKey(
            HashAlgorithmName.SHA256, own.DeriveRawSecretAgreement(point), MasterKey.SizeBytes, header.ToArray(),
            "predastore/1/recovery-key"u8.ToArray());
        return new AesGcm(key, TagBytes);
    }
}
