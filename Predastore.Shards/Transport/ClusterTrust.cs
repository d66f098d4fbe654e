using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Predastore.Shards.Transport;

/// <summary>
/// Who belongs to the cluster: the cluster CA, and this node's own certificate and key. A peer is trusted only if its chain ends
/// in the cluster CA (the OS trust store is never asked), it is valid now, it may act as client and server, and it is bound to one
/// node number (<see cref="NodeName"/>). Revocation is not checked: replacing the CA is what revokes. Thread-safe.
/// </summary>
public sealed class ClusterTrust : IDisposable
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";

    private readonly TimeProvider _time;
    private volatile Files _files;
    private volatile X509Certificate2Collection _otherRoots = [];

    private ClusterTrust(
        X509Certificate2Collection roots, X509Certificate2 own, X509Certificate2Collection intermediates, uint node, TimeProvider time)
    {
        _time = time;
        Node = node;
        _files = new Files(roots, own, intermediates, CertificateChains.ContextOf(own, intermediates));
    }

    /// <summary>The node this certificate is bound to.</summary>
    public uint Node { get; }

    /// <summary>This node's certificate with its private key. Owned by this object.</summary>
    public X509Certificate2 Certificate => _files.Own;

    /// <summary>This node's certificate with those between it and its CA, for a handshake that begins now.</summary>
    public SslStreamCertificateContext CertificateContext => _files.Context;

    /// <summary>
    /// Nodes of the cluster: a certificate of the CA for any other node is refused. Null where every node of the CA is welcome. Set before
    /// the first handshake.
    /// </summary>
    public IReadOnlySet<uint>? Members { get; set; }

    /// <summary>What runs TLS on the shard connections that begin from now on.</summary>
    public TlsEngine Engine { get; set; } = TlsEngines.Default;

    /// <summary>A secret of this node that survives a restart. Set it if the key of the certificate does not.</summary>
    public byte[]? StableSecret { private get; set; }

    /// <summary>True once a node has shown a valid certificate with a higher number than all <see cref="Members"/>.</summary>
    public bool HasMetUnknownNode { get; private set; }

    /// <summary>
    /// Takes PEM texts: one or more CA certificates, this node's certificate (leaf first, intermediates after it) and its key.
    /// </summary>
    /// <exception cref="InvalidDataException">A text holds no certificate, the key does not fit, or the own certificate would
    /// be refused by the peers.</exception>
    public static ClusterTrust Load(string caPem, string certPem, string keyPem, TimeProvider? time = null)
        => Load(new PemTexts(caPem, certPem, keyPem), time);

    /// <summary>As <see cref="Load(string, string, string, TimeProvider)"/>, from files, which the errors name.</summary>
    /// <exception cref="InvalidDataException">As there; or the key file can be read by group or others.</exception>
    /// <exception cref="IOException">A file is missing or cannot be read.</exception>
    public static ClusterTrust LoadFiles(string caPath, string certPath, string keyPath, TimeProvider? time = null)
    {
        PemFile.RequirePrivate(keyPath);
        return Load(
            new PemTexts(PemText.Read(caPath), PemText.Read(certPath), PemText.Read(keyPath))
            {
                CaName = caPath, CertName = certPath, KeyName = keyPath,
            },
            time);
    }

    /// <summary>
    /// Takes over the CA and the certificate of another one, which must not be used any more. They count for connections that begin from now on. Those
    /// that are open go on.
    /// </summary>
    /// <exception cref="InvalidDataException">They are those of another node.</exception>
    public void Renew(ClusterTrust newer)
    {
        if (newer.Node != Node) throw new InvalidDataException(
            $"the new certificate belongs to node {newer.Node}, but this is node {Node}");

        // Handshakes under way still use the old ones, so they are left to the garbage collector.
        _files = newer._files;
    }

    /// <summary>Sets more CAs whose nodes are accepted, as PEM, or none. They stay through a <see cref="Renew"/>.</summary>
    public void AlsoTrust(string? caPem) => _otherRoots = caPem is null ? [] : PemText.Certificates(caPem, "the other CAs");

    /// <summary>A key of 32 bytes that this node derives again after a restart; null if it has no secret for that.</summary>
    public byte[]? DeriveKey(string purpose)
    {
        byte[] exported = [];
        try
        {
            X509Certificate2 own = Certificate;
            using AsymmetricAlgorithm? key = own.GetECDsaPrivateKey() ?? (AsymmetricAlgorithm?)own.GetRSAPrivateKey();
            byte[] secret = StableSecret ?? (exported = key?.ExportPkcs8PrivateKey() ?? []);
            byte[] info = Encoding.UTF8.GetBytes(purpose);
            return secret is [] ? null : HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, 32, info: info);
        }
        catch (CryptographicException)
        {
            // The key store of the platform does not export keys.
            return null;
        }
        finally
        {
            CryptographicOperations.ZeroMemory(exported);
        }
    }

    /// <summary>As <see cref="Load(string, string, string, TimeProvider)"/>, also with a certificate that peers refuse: what an impostor would hold.</summary>
    internal static ClusterTrust LoadUnchecked(string caPem, string certPem, string keyPem, TimeProvider? time = null)
        => LoadUnchecked(new PemTexts(caPem, certPem, keyPem), time);

    private static ClusterTrust Load(PemTexts texts, TimeProvider? time)
    {
        ClusterTrust trust = LoadUnchecked(texts, time);
        // A node that every peer refuses should say so at start, not look like a network failure later.
        if (trust.TryValidatePeer(trust.Certificate, trust.Node, out _, out string reason)) return trust;
        trust.Dispose();
        throw new InvalidDataException($"every other node would refuse {texts.CertName}: {reason}");
    }

    private static ClusterTrust LoadUnchecked(PemTexts texts, TimeProvider? time)
    {
        X509Certificate2Collection roots = PemText.Certificates(texts.Ca, texts.CaName);
        X509Certificate2Collection chain = PemText.Chain(texts.Cert, texts.CertName);
        X509Certificate2 own = PemText.WithKey(texts.Cert, texts.Key, texts.CertName, texts.KeyName);
        chain[0].Dispose();
        chain.RemoveAt(0);
        if (!NodeName.TryRead(own, out uint node))
            throw new InvalidDataException(
                $"{texts.CertName} must have exactly one subject alternative name of the form '{NodeName.Of(1)}', "
                    + "which identifies its node");
        return new ClusterTrust(roots, own, chain, node, time ?? TimeProvider.System);
    }

    /// <summary>
    /// Verifies a peer's certificate on its own chain. <paramref name="expectedNode"/> is the node that was dialled; null where any
    /// node of the cluster is welcome. On success <paramref name="node"/> is who the peer is; otherwise
    /// <paramref name="reason"/> says in one line why it is refused. No certificate is a refusal.
    /// </summary>
    public bool TryValidatePeer(X509Certificate2? cert, uint? expectedNode, out uint node, out string reason) =>
        TryValidatePeer(cert, null, expectedNode, out node, out reason);

    /// <summary>As above; <paramref name="presented"/> are certificates the peer sent along, used to complete the chain.</summary>
    public bool TryValidatePeer(
        X509Certificate2? cert, X509Certificate2Collection? presented, uint? expectedNode, out uint node, out string reason)
        => TryValidatePeer(cert, presented, expectedNode, NewPolicy(), out node, out reason);

    /// <summary>A session with the rules of <see cref="ClientOptions"/>, or of a listener if no node was dialled.</summary>
    internal OpenSslSession NewSession(uint? dialled, AlpnVersions protocol, Action<uint> trusted, Action<string> distrusted)
    {
        return OpenSslSession.ForNode(_files.Context, protocol.Names, dialled is { } to ? NodeName.Of(to) : null, Validate);

        bool Validate(X509Certificate2? cert, X509Certificate2Collection presented)
        {
            // As with SslStream, the CAs of the chain must allow the peer's role too.
            X509ChainPolicy policy = NewPolicy();
            policy.ApplicationPolicy.Add(new Oid(dialled is null ? ClientAuthOid : ServerAuthOid, null));
            bool valid = TryValidatePeer(cert, presented, dialled, policy, out uint node, out string reason);
            if (valid) trusted(node);
            else distrusted(reason);
            return valid;
        }
    }

    private bool TryValidatePeer(
        X509Certificate2? cert, X509Certificate2Collection? presented, uint? expectedNode, X509ChainPolicy policy,
        out uint node, out string reason)
    {
        node = 0;
        if (cert is null)
        {
            reason = "no certificate";
            return false;
        }
        if (!NodeName.TryRead(cert, out uint bound))
        {
            reason = "the certificate names no node, or several";
            return false;
        }
        if (expectedNode is { } expected && bound != expected)
        {
            reason = $"the certificate belongs to node {bound}, not to node {expected}";
            return false;
        }
        if (!MayActAsNode(cert))
        {
            reason = "the certificate may not act as client and server";
            return false;
        }
        using var chain = new X509Chain { ChainPolicy = policy };
        if (presented is not null) chain.ChainPolicy.ExtraStore.AddRange(presented);
        bool built = chain.Build(cert);
        reason = built ? "" : $"the certificate of node {bound} is not accepted by this node: "
            + $"{CertificateFault.Explain(cert, chain, _time.GetUtcNow())}";
        foreach (X509ChainElement element in chain.ChainElements) element.Certificate.Dispose();
        if (!built) return false;
        if (Members is { } members && !members.Contains(bound))
        {
            HasMetUnknownNode |= members.All(member => member < bound);
            reason = $"node {bound} is not in the cluster file";
            return false;
        }
        node = bound;
        return true;
    }

    /// <summary>Options of a listener: TLS 1.3, client certificate required and verified.</summary>
    /// <param name="protocol">What peers must speak; <see cref="AlpnVersions.Shard"/> by default.</param>
    /// <param name="distrusted">Hears why a peer's certificate is refused.</param>
    public SslServerAuthenticationOptions ServerOptions(AlpnVersions? protocol = null, Action<string>? distrusted = null) => new()
    {
        ServerCertificateContext = _files.Context,
        ClientCertificateRequired = true,
        EnabledSslProtocols = SslProtocols.Tls13,
        ApplicationProtocols = [.. (protocol ?? AlpnVersions.Shard).Names],
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CertificateChainPolicy = NewPolicy(),
        EncryptionPolicy = EncryptionPolicy.RequireEncryption,
        AllowRenegotiation = false,
        // A resumed session would carry an identity verified under an older CA or clock.
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, cert, chain, errors) => Accepts(cert, chain, errors, null, distrusted),
    };

    /// <summary>Options for dialling a node: as <see cref="ServerOptions"/>, and the peer must be that node.</summary>
    public SslClientAuthenticationOptions ClientOptions(uint node, AlpnVersions? protocol = null, Action<string>? distrusted = null) => new()
    {
        TargetHost = NodeName.Of(node),
        ClientCertificateContext = _files.Context,
        EnabledSslProtocols = SslProtocols.Tls13,
        ApplicationProtocols = [.. (protocol ?? AlpnVersions.Shard).Names],
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CertificateChainPolicy = NewPolicy(),
        EncryptionPolicy = EncryptionPolicy.RequireEncryption,
        AllowRenegotiation = false,
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, cert, chain, errors) => Accepts(cert, chain, errors, node, distrusted),
    };

    /// <summary>Releases the certificates. Connections in use keep their own copies.</summary>
    public void Dispose()
    {
        Files files = _files;
        files.Own.Dispose();
        foreach (X509Certificate2 cert in files.Roots) cert.Dispose();
        foreach (X509Certificate2 cert in files.Intermediates) cert.Dispose();
    }

    private bool Accepts(X509Certificate? cert, X509Chain? chain, SslPolicyErrors errors, uint? expectedNode, Action<string>? distrusted)
    {
        // The callback's answer overrides every check of the platform, "no certificate" included: any error is a refusal. Only the
        // host name is ours to judge: a QUIC listener compares the dialer's certificate with the name that was dialled.
        bool trusted = TryValidatePeer(cert as X509Certificate2, chain?.ChainPolicy.ExtraStore, expectedNode, out _, out string reason);
        SslPolicyErrors left = errors & ~SslPolicyErrors.RemoteCertificateNameMismatch;
        if (trusted && left == SslPolicyErrors.None) return true;
        distrusted?.Invoke(trusted ? left.ToString() : reason);
        return false;
    }

    private X509ChainPolicy NewPolicy()
    {
        Files files = _files;
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            VerificationFlags = X509VerificationFlags.NoFlag,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(files.Roots);
        policy.CustomTrustStore.AddRange(_otherRoots);
        policy.ExtraStore.AddRange(files.Intermediates);
        policy.VerificationTimeIgnored = false;
        policy.VerificationTime = _time.GetUtcNow().LocalDateTime;
        return policy;
    }

    private static bool MayActAsNode(X509Certificate2 cert)
    {
        bool server = false, client = false;
        foreach (X509Extension extension in cert.Extensions)
        {
            if (extension is X509BasicConstraintsExtension { CertificateAuthority: true }) return false;
            if (extension is not X509EnhancedKeyUsageExtension usages) continue;
            foreach (Oid usage in usages.EnhancedKeyUsages)
            {
                server |= usage.Value == ServerAuthOid;
                client |= usage.Value == ClientAuthOid;
            }
        }
        return server && client;
    }

    private sealed record Files(
        X509Certificate2Collection Roots, X509Certificate2 Own, X509Certificate2Collection Intermediates, SslStreamCertificateContext Context);

    private sealed record PemTexts(string Ca, string Cert, string Key)
    {
        public string CaName { get; init; } = "the cluster CA";

        public string CertName { get; init; } = "the node certificate";

        public string KeyName { get; init; } = "the private key";
    }
}
