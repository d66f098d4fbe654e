using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Predastore.Shards.Transport;

namespace Predastore.Http.Outbound;

/// <summary>
/// Makes the handler of every HTTP client of the product. None follows redirects by itself: one would carry a signed request or a
/// token to another address, or turn a POST into a GET whose success confirms nothing.
/// </summary>
public static class HttpHandlers
{
    /// <summary>A new handler, which the caller disposes.</summary>
    public static SocketsHttpHandler Create(OutboundOptions options)
    {
        if (options is { IsAddressRefused: not null, Proxy: not ProxyUse.None })
            throw new ArgumentException("An address filter would check the proxy instead of the server.", nameof(options));
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = options.Proxy == ProxyUse.Environment,
            Proxy = options.Proxy == ProxyUse.Environment ? EnvironmentProxy.OfProcess : null,
            UseCookies = options.UsesCookies,
            ConnectTimeout = options.ConnectTimeout,
            PooledConnectionLifetime = options.ConnectionLifetime,
            PooledConnectionIdleTimeout = options.IdleTimeout,
            MaxConnectionsPerServer = options.ConnectionsMax,
            SslOptions =
            {
                CertificateChainPolicy = options.Trust ?? DefaultTrust.Policy(),
                RemoteCertificateValidationCallback = options.ValidateCertificate,
                AllowTlsResume = options.ResumesTls,
            },
        };
        if (options.IsAddressRefused is { } isRefused)
            handler.ConnectCallback = (context, cancel) => AddressFilter.ConnectAsync(context.DnsEndPoint, isRefused, cancel);
        return handler;
    }

    /// <summary>Refuses an invalid certificate with an exception that has the reason, and the flag that sets the CA.</summary>
    public static RemoteCertificateValidationCallback RequireValid(string flag) => (_, _, chain, errors)
        => errors == SslPolicyErrors.None ? true : throw new OutboundRefusedException(
            errors == SslPolicyErrors.RemoteCertificateNameMismatch
                ? "its certificate does not match its host name. Use a host name that is in the certificate"
                : $"its certificate is not trusted ({chain?.ChainStatus.FirstOrDefault().StatusInformation?.Trim()}). "
                    + $"Specify its CA with {flag}");

    /// <summary>Trusts only the CAs of a PEM text, or the default ones if it is empty. Null means those of the system.</summary>
    public static X509ChainPolicy? TrustOf(string pem)
        => pem.Length == 0 ? DefaultTrust.Policy() : TrustOnly(PemText.Certificates(pem, "the CA"), downloadsIssuers: false);

    /// <summary>Trusts the given CAs instead of those of the operating system.</summary>
    /// <param name="authorities">The root certificates.</param>
    /// <param name="downloadsIssuers">True to fetch a missing intermediate certificate from the URL in the server's one.</param>
    public static X509ChainPolicy TrustOnly(X509Certificate2Collection authorities, bool downloadsIssuers)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = !downloadsIssuers,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
