using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Joining;

/// <summary>Sends a request to the membership port of a host, once that host has proved that it knows the credential.</summary>
/// <param name="credential">What both sides must know.</param>
/// <param name="pin">The CA that the host must belong to; null for any.</param>
internal sealed class PeerClient(Scram credential, string? pin = null)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4);

    /// <summary>A host that cannot be reached gives a response with a problem.</summary>
    public async Task<PeerResponse> AskAsync(HostPort peer, PeerRequest request, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            using var tcp = new TcpClient { NoDelay = true };
            await tcp.ConnectAsync(peer.Host, peer.Port, limit.Token);
            await using var tls = new SslStream(tcp.GetStream());
            await tls.AuthenticateAsClientAsync(Options(), limit.Token);
            limit.CancelAfter(PeerFrames.Timeout);
            if (await AuthenticateAsync(tls, limit.Token) is { } refusal)
                return refusal;
            await PeerFrames.WriteAsync(tls, request, FormationJson.Default.PeerRequest, limit.Token);
            return await PeerFrames.ReadAsync(tls, FormationJson.Default.PeerResponse, limit.Token);
        }
        catch (Exception error) when (PeerFrames.IsPeerFault(error))
        {
            cancel.ThrowIfCancellationRequested();
            return new PeerResponse(error is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain }
                ? "its name does not resolve; check DNS or /etc/hosts"
                : $"it does not respond on port {peer.Port}; start s3d on it, and check the firewall and its --peer-port");
        }
    }

    private static X509ChainPolicy OfflinePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
        VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid,
    };

    private static SslClientAuthenticationOptions Options() => new()
    {
        TargetHost = "predastore.internal",
        EnabledSslProtocols = SslProtocols.Tls13,
        ApplicationProtocols = [PeerFrames.Protocol],
        AllowTlsResume = false,
        CertificateChainPolicy = OfflinePolicy(),
        // The channel binding authenticates the certificate.
        RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
    };

    private static async Task<Handshake> ExchangeAsync(SslStream tls, string message, CancellationToken cancel)
    {
        await PeerFrames.WriteAsync(tls, new Handshake(message), FormationJson.Default.Handshake, cancel);
        return await PeerFrames.ReadAsync(tls, FormationJson.Default.Handshake, cancel);
    }

    private async Task<PeerResponse?> AuthenticateAsync(SslStream tls, CancellationToken cancel)
    {
        string nonce = PeerFrames.NewNonce();
        byte[] certificate = tls.RemoteCertificate!.GetRawCertData();
        Handshake first = await ExchangeAsync(tls, credential.ClientFirst(nonce), cancel);
        bool isMember = first.Authority is not null;
        if (first.Error is not null)
            return new PeerResponse(first.Error, isMember);
        if (pin is not null && (first.Authority is null || !IsPinned(first.Authority, certificate)))
            return new PeerResponse("this token is from another cluster, or from before a master key rotation", IsFinal: true);
        string nonces = Scram.Attribute(first.Scram, 'r');
        if (!nonces.StartsWith(nonce, StringComparison.Ordinal))
            throw new AuthenticationException("the nonce is not ours");

        (string own, string expected) = credential.Finals(nonce, nonces, Scram.BindingOf(certificate));
        Handshake last = await ExchangeAsync(tls, own, cancel);
        return Scram.AreEqual(last.Scram, expected) ? null : new PeerResponse(Mismatch(), isMember);
    }

    private string Mismatch() => credential.User switch
    {
        Scram.SecretUser => $"it has a different {PeerContacts.SecretVariable}; set the same secret on all hosts",
        Scram.RootUser => AdmissionRules.OtherRoot,
        Scram.MemberUser => "it belongs to another cluster",
        _ => $"it did not issue this token; {AdmissionRules.NewToken}",
    };

    private bool IsPinned(string authority, byte[] certificate)
    {
        using var root = X509Certificate2.CreateFromPem(authority);
        using X509Certificate2 leaf = X509CertificateLoader.LoadCertificate(certificate);
        using var chain = new X509Chain { ChainPolicy = OfflinePolicy() };
        chain.ChainPolicy.CustomTrustStore.Add(root);
        return Convert.ToHexStringLower(SHA256.HashData(root.PublicKey.ExportSubjectPublicKeyInfo())) == pin && chain.Build(leaf);
    }
}
