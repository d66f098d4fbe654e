using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;
using Predastore.Shards.Transport;

namespace Predastore.Http.Remotes;

/// <summary>Connections to a remote: without a redirect, decompression, or a proxy from the environment.</summary>
internal static class RemoteSockets
{
    /// <param name="row">The remote.</param>
    /// <param name="secrets">Its secrets.</param>
    /// <param name="isRefused">The addresses never to connect to.</param>
    public static SocketsHttpHandler HandlerOf(RemoteRow row, RemoteSecrets secrets, Func<IPAddress, bool> isRefused)
    {
        SocketsHttpHandler handler = HttpHandlers.Create(new OutboundOptions
        {
            Proxy = ProxyUse.None,
            Trust = TrustOf(row.Ca),
            ValidateCertificate = (_, _, chain, errors) => RequireValid(chain, errors, "--ca"),
            IsAddressRefused = isRefused,
            UsesCookies = false,
            ConnectTimeout = TimeSpan.FromSeconds(10),
            ConnectionLifetime = TimeSpan.FromMinutes(5),
            IdleTimeout = TimeSpan.FromSeconds(15),
        });
        handler.ActivityHeadersPropagator = null;
        handler.ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1;
        if (row.Proxy is not null)
            new ProxyRoute(row, secrets.ProxyCredentials, isRefused).AddTo(handler);
        return handler;
    }

    /// <param name="ca">In PEM; empty for the system's trusted CAs.</param>
    /// <param name="flag">The flag that sets it, for the error.</param>
    public static SslClientAuthenticationOptions TlsOf(string ca, string flag) => new()
    {
        CertificateChainPolicy = TrustOf(ca),
        RemoteCertificateValidationCallback = (_, _, chain, errors) => RequireValid(chain, errors, flag),
    };

    /// <summary>Why a request got no response, and what to do.</summary>
    public static string Explain(Exception error) => error.GetBaseException() switch
    {
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain }
            => "its host name cannot be resolved. Correct the address or the DNS record",
        SocketException { SocketErrorCode: SocketError.ConnectionRefused }
            => "the connection was refused. Start the store, or correct the address",
        OutboundRefusedException refused => refused.Message,
        var cause when error is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            => $"TLS fails: {cause.Message.TrimEnd('.')}. Check that this port speaks HTTPS",
        var cause => $"{cause.Message.TrimEnd('.')}. Check the store and the network",
    };

    private static X509ChainPolicy? TrustOf(string ca)
        => ca.Length == 0 ? null : HttpHandlers.TrustOnly(PemText.Certificates(ca, "the CA"), downloadsIssuers: false);

    // Throws instead of returning false: the exception carries the reason.
    private static bool RequireValid(X509Chain? chain, SslPolicyErrors errors, string flag)
        => errors == SslPolicyErrors.None ? true : throw new OutboundRefusedException(
            errors == SslPolicyErrors.RemoteCertificateNameMismatch
                ? "its certificate does not match its host name. Use a host name that is in the certificate"
                : $"its certificate is not trusted ({chain?.ChainStatus.FirstOrDefault().StatusInformation?.Trim()}). "
                    + $"Specify its CA with {flag}");
}
