using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Predastore.Http.Outbound;

/// <summary>Whether requests go through a proxy.</summary>
public enum ProxyUse
{
    /// <summary>Connect directly, whatever the environment says.</summary>
    None,

    /// <summary>Honour <c>HTTPS_PROXY</c>, <c>HTTP_PROXY</c> and <c>NO_PROXY</c>.</summary>
    Environment,
}

/// <summary>How an HTTP client connects. The defaults are those of .NET.</summary>
public sealed record OutboundOptions
{
    /// <summary>It has no default, because a proxy sees where each request goes, and all of a plain HTTP request.</summary>
    public required ProxyUse Proxy { get; init; }

    /// <summary>The CAs to trust; null for those of the operating system. The host name is checked either way.</summary>
    public X509ChainPolicy? Trust { get; init; }

    /// <summary>Has the last word on the server's certificate. It may throw to give the reason for a refusal.</summary>
    public RemoteCertificateValidationCallback? ValidateCertificate { get; init; }

    /// <summary>False if <see cref="ValidateCertificate"/> needs the chain, which a resumed TLS session does not have.</summary>
    public bool ResumesTls { get; init; } = true;

    /// <summary>The addresses never to connect to; null allows all. It needs <see cref="ProxyUse.None"/>.</summary>
    public Func<IPAddress, bool>? IsAddressRefused { get; init; }

    /// <summary>True to send back the cookies that the server sets.</summary>
    public bool UsesCookies { get; init; } = true;

    /// <summary>For one connection, with its TLS handshake.</summary>
    public TimeSpan ConnectTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>How long a connection is reused. Only a new connection notices that a name has another address.</summary>
    public TimeSpan ConnectionLifetime { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>How long an unused connection stays open.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Connections to one server.</summary>
    public int ConnectionsMax { get; init; } = int.MaxValue;
}
