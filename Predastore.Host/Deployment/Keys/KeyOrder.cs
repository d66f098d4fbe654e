using System.Security.Cryptography;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Keys;

internal enum KeyStep : byte
{
    /// <summary>Tests that the key files can be rewritten.</summary>
    Check = 1,
    Add = 2,

    /// <summary>It carries the keys themselves, so a node removes only what the operator has.</summary>
    Remove = 3,
}

/// <summary>
/// What a rotation asks of a node. The key of its envelope depends on an ECDH exchange, so a capture is useless even with the old
/// master key, and on the current master key, so the S3 root key can neither create an envelope nor open one.
/// <code>ciphertext: AES-GCM tag (16) | step (1) | keys (32 each)</code>
/// </summary>
internal sealed record KeyOrder(KeyStep Step, byte[][] Keys)
{
    private const int TagBytes = 16, NonceBytes = 12, CipherKeyBytes = 32;

    public static ECDiffieHellman NewExchange() => ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);

    public KeyEnvelope Seal(KeyHolder receiver, byte[] currentKey)
    {
        using ECDiffieHellman own = NewExchange();
        using var current = new MasterKey(currentKey);
        byte[] sender = own.ExportSubjectPublicKeyInfo(), tag = new byte[TagBytes];
        byte[] text = [(byte)Step, .. RawKeys.Join(Keys)];
        using AesGcm cipher = CipherOf(own, receiver.PublicKey.Span, current, [.. sender, .. receiver.PublicKey.Span]);

        // Each cipher key encrypts one message, so the nonce may be fixed.
        cipher.Encrypt(new byte[NonceBytes], text, text, tag);
        return new KeyEnvelope(receiver.Node, sender, (byte[])[.. tag, .. text]);
    }

    /// <summary>Null if the envelope is damaged, is for another receiver, or was sealed with another master key.</summary>
    public static KeyOrder? Open(KeyEnvelope envelope, ECDiffieHellman own, MasterKey current)
    {
        try
        {
            ReadOnlySpan<byte> sender = envelope.PublicKey.Span;
            byte[] text = envelope.Ciphertext[TagBytes..].ToArray();
            using AesGcm cipher = CipherOf(own, sender, current, [.. sender, .. own.ExportSubjectPublicKeyInfo()]);
            cipher.Decrypt(new byte[NonceBytes], text, envelope.Ciphertext.Span[..TagBytes], text);
            return text is [var step and >= (byte)KeyStep.Check and <= (byte)KeyStep.Remove, .. var keys]
                ? new KeyOrder((KeyStep)step, RawKeys.Split(keys))
                : null;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static AesGcm CipherOf(ECDiffieHellman own, ReadOnlySpan<byte> theirs, MasterKey current, byte[] publicKeys)
    {
        using var other = ECDiffieHellman.Create();
        other.ImportSubjectPublicKeyInfo(theirs, out _);
        using ECDiffieHellmanPublicKey otherKey = other.PublicKey;
        byte[] salt = current.Mark([.. "predastore/1/key-envelope\0"u8, .. publicKeys]);
        byte[] key = HKDF.DeriveKey(HashAlgorithmName.SHA256, own.DeriveRawSecretAgreement(otherKey), CipherKeyBytes, salt);
        return new AesGcm(key, TagBytes);
    }
}
