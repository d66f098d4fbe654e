using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Keys;

/// <summary>
/// The secrets of a member, apart from the master key. They are stored encrypted under that key, and never in the metadata.
/// </summary>
/// <param name="Seed">With a master key, it gives the <see cref="ClusterAuthority"/>.</param>
/// <param name="Root">The root key, for a host whose environment has none.</param>
internal sealed record ClusterSecrets(byte[] Seed, RootKey? Root)
{
    private const int SeedBytes = 32, NonceBytes = 12, TagBytes = 16;

    /// <summary>The access keys of the cluster files; null on a node with such a file, and if there never was one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<AuthEntry>? Accounts { get; init; }

    public static ClusterSecrets Create() => new(RandomNumberGenerator.GetBytes(SeedBytes), null);

    /// <summary>Nodes with a cluster file never enroll, so each derives the seed from the definition's random ID.</summary>
    public static ClusterSecrets Of(ClusterDefinition imported)
        => new(SHA256.HashData(Encoding.UTF8.GetBytes(imported.Id)), null);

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
}
