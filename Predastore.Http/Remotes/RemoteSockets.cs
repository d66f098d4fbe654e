using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;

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
            Trust = HttpHandlers.TrustOf(row.Ca),
            ValidateCertificate = HttpHandlers.RequireValid("--ca"),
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
        CertificateChainPolicy = HttpHandlers.TrustOf(ca),
        RemoteCertificateValidationCallback = HttpHandlers.RequireValid(flag),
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
}
