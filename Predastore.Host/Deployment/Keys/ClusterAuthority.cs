using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Deployment.Definition;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Keys;

/// <summary>
/// The CA of a cluster, and the source of its tokens and proofs. It is derived from the cluster's seed and a master key, so a
/// rotation of that key also shuts out whoever has an old disk. Thread-safe.
/// </summary>
internal sealed class ClusterAuthority
{
    /// <summary>
    /// How long before their issue certificates are valid: as long as after it. A host whose clock is ahead can then connect,
    /// compare the clocks, and say what is wrong.
    /// </summary>
    public static readonly TimeSpan Backdate = DevelopmentCa.NodeValidity;

    private const int KeyBytes = 32;

    private readonly byte[] _key;
    private readonly Lazy<(ClusterTrust, string)> _listener;

    public ClusterAuthority(byte[] seed, byte[] master)
    {
        _key = HKDF.DeriveKey(HashAlgorithmName.SHA256, master, KeyBytes, seed, "predastore cluster authority 1"u8.ToArray());
        KeyId = MasterKey.NameOf(MemberKeys.IdsIn(master).Single());

        // No node has the number 0, so this certificate opens no other port.
        _listener = new(() => (Issue(0, [this], TimeProvider.System), CertificatePem(TimeProvider.System)));
    }

    /// <summary>The ID of its master key.</summary>
    public string KeyId { get; }

    /// <summary>The certificate of the membership port, and the CA certificate as PEM.</summary>
    public (ClusterTrust Trust, string Pem) Listener => _listener.Value;

    public static ClusterAuthority CreateRandom() => new([], RandomNumberGenerator.GetBytes(MasterKey.SizeBytes));

    /// <summary>One for each master key, the current one first.</summary>
    public static ClusterAuthority[] AllOf(MemberState state, ClusterSecrets secrets, byte[] masterKeys) =>
    [
        .. masterKeys.Chunk(MasterKey.SizeBytes).Select(master => new ClusterAuthority(secrets.Seed, master))
            .OrderBy(authority => authority.KeyId != state.MasterKey),
    ];

    /// <summary>The current one of a member; null if none of the master keys decrypts its secrets.</summary>
    public static ClusterAuthority? CurrentOf(MemberState state, byte[] masterKeys)
        => ClusterSecrets.Decrypt(state.Secrets, masterKeys) is { } secrets ? AllOf(state, secrets, masterKeys)[0] : null;

    /// <summary>
    /// Issues a node certificate with the first CA, and trusts all. Their certificates are signed anew, so none ever expires.
    /// </summary>
    public static ClusterTrust Issue(uint node, IReadOnlyList<ClusterAuthority> trusted, TimeProvider time)
    {
        using DevelopmentCa issuer = trusted[0].Open(time);
        IssuedCertificate own = issuer.IssueNode(node, []);
        string roots = string.Join('\n', trusted.Select(authority => authority.CertificatePem(time)));
        var trust = ClusterTrust.Load(roots, own.CertificatePem, own.KeyPem, time);
        trust.StableSecret = Convert.FromHexString(trusted[0].Derive($"secret of node {node}"));
        return trust;
    }

    /// <summary>A value that only members can compute.</summary>
    public string Derive(string purpose) => Convert.ToHexStringLower(HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes(purpose)));

    /// <summary>The SHA-256 of the CA's public key.</summary>
    public string Pin()
    {
        using ECDsa key = SigningKey();
        return Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));
    }

    public string CertificatePem(TimeProvider time)
    {
        using DevelopmentCa authority = Open(time);
        return authority.CertificatePem;
    }

    public DevelopmentCa Open(TimeProvider time)
    {
        using ECDsa key = SigningKey();
        return DevelopmentCa.Create($"Predastore cluster {KeyId}", key, time, Backdate);
    }

    private ECDsa SigningKey()
    {
        // Without its highest bit, the scalar is below the order of the curve.
        byte[] scalar = Convert.FromHexString(Derive("CA key"));
        scalar[0] &= 0x7F;
        return ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
    }
}
