using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Predastore.Shards.Transport;

namespace Predastore.Http.Server;

/// <summary>Describes a handshake to Kestrel, to policies and to logs.</summary>
internal sealed class TlsFeatures(TlsAgreement? agreed)
    : ITlsConnectionFeature, ITlsHandshakeFeature, ITlsApplicationProtocolFeature
{
    /// <summary>For a request through a proxy, whose version and cipher say nothing of the client's.</summary>
    public static readonly TlsFeatures Unknown = new(null);

    /// <summary>The ALPN names that the server accepts, in the order of its preference.</summary>
    public static readonly IReadOnlyList<SslApplicationProtocol> Protocols =
        [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11, new("http/1.0")];

    public SslProtocols Protocol => agreed?.Version ?? SslProtocols.None;

    public TlsCipherSuite? NegotiatedCipherSuite => agreed?.Cipher;

    public string HostName => agreed?.HostName ?? "";

    public ReadOnlyMemory<byte> ApplicationProtocol => agreed?.Protocol.Protocol ?? default;

    public X509Certificate2? ClientCertificate { get; set; }

#pragma warning disable SYSLIB0058 // The interface still demands these members.
    public CipherAlgorithmType CipherAlgorithm => default;

    public HashAlgorithmType HashAlgorithm => default;

    public ExchangeAlgorithmType KeyExchangeAlgorithm => default;
#pragma warning restore SYSLIB0058

    public int CipherStrength => 0;

    public int HashStrength => 0;

    public int KeyExchangeStrength => 0;

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken)
        => Task.FromResult(ClientCertificate);
}
