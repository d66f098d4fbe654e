using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Predastore.Host.Config;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Formation;

/// <summary>
/// The secrets of a member, apart from the master key. They are stored encrypted under that key, and never in the metadata.
/// </summary>
/// <param name="AuthorityKey">The private key of the CA, as PKCS #8.</param>
/// <param name="Root">The root key, for a host whose environment has none.</param>
internal sealed record ClusterSecrets(byte[] AuthorityKey, RootKey? Root)
{
    private const int NonceBytes = 12, TagBytes = 16;

    public static ClusterSecrets Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new ClusterSecrets(key.ExportPkcs8PrivateKey(), null);
    }

    /// <summary>Null if no master key decrypts a copy.</summary>
    public static ClusterSecrets? Decrypt(IEnumerable<byte[]> copies, byte[] masterKeys)
        => masterKeys.Chunk(MasterKey.SizeBytes).SelectMany(master => copies.Select(copy => TryDecrypt(copy, master)))
            .FirstOrDefault(secrets => secrets is not null);

    /// <summary>One copy under each master key, so that a rotation may remove any of them.</summary>
    public byte[][] Encrypt(byte[] masterKeys) =>
    [
        .. masterKeys.Chunk(MasterKey.SizeBytes).Select(master =>
        {
            byte[] text = JsonSerializer.SerializeToUtf8Bytes(this, FormationJson.Default.ClusterSecrets);
            byte[] nonce = RandomNumberGenerator.GetBytes(NonceBytes), tag = new byte[TagBytes];
            using AesGcm cipher = CipherOf(master);
            cipher.Encrypt(nonce, text, text, tag);
            return (byte[])[.. nonce, .. tag, .. text];
        }),
    ];

    /// <summary>A value that only members can compute.</summary>
    public string Derive(string purpose)
        => Convert.ToHexStringLower(HMACSHA256.HashData(AuthorityKey, Encoding.UTF8.GetBytes(purpose)));

    /// <summary>The SHA-256 of the CA's public key.</summary>
    public string Pin()
    {
        using ECDsa key = LoadKey();
        return Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));
    }

    /// <summary>Issues a node certificate, and signs the CA certificate again, so that neither ever expires.</summary>
    public (ClusterTrust Trust, string Authority) Issue(uint node, TimeProvider time)
    {
        using ECDsa key = LoadKey();
        using var authority = DevelopmentCa.Create("Predastore cluster", key, time);
        IssuedCertificate own = authority.IssueNode(node, []);
        return (ClusterTrust.Load(authority.CertificatePem, own.CertificatePem, own.KeyPem, time), authority.CertificatePem);
    }

    private static ClusterSecrets? TryDecrypt(byte[] copy, byte[] master)
    {
        try
        {
            byte[] text = copy[(NonceBytes + TagBytes)..];
            using AesGcm cipher = CipherOf(master);
            cipher.Decrypt(copy.AsSpan(0, NonceBytes), text, copy.AsSpan(NonceBytes, TagBytes), text);
            return JsonSerializer.Deserialize(text, FormationJson.Default.ClusterSecrets);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static AesGcm CipherOf(byte[] master)
        => new(HKDF.DeriveKey(HashAlgorithmName.SHA256, master, 32, info: "predastore member secrets 1"u8.ToArray()), TagBytes);

    private ECDsa LoadKey()
    {
        var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(AuthorityKey, out _);
        return key;
    }
}
