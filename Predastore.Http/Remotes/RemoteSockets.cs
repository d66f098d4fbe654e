using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Shards.Transport;

namespace Predastore.Http.Remotes;

/// <summary>Connections to another store: without a redirect, decompression, or a proxy from the environment.</summary>
internal static class RemoteSockets
{
    public const string LinkLocal = "its address is link-local, and nodes do not connect to those. Give another address";

    /// <summary>The metadata services of clouds listen at such addresses.</summary>
    public static bool IsLinkLocal(IPAddress address) => address.IsIPv4MappedToIPv6 ? IsLinkLocal(address.MapToIPv4())
        : address.IsIPv6LinkLocal || address.GetAddressBytes() is [169, 254, _, _];

    /// <param name="row">The store.</param>
    /// <param name="secrets">Its secrets.</param>
    /// <param name="isRefused">It is asked at each connect, because a name can get another address at any time.</param>
    public static SocketsHttpHandler HandlerOf(RemoteRow row, RemoteSecrets secrets, Func<IPAddress, bool> isRefused)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = TimeSpan.FromSeconds(10),
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
            ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
            SslOptions = TlsOf(row.Ca, "--ca"),
            ConnectCallback = (context, cancel) => ConnectAsync(context.DnsEndPoint, isRefused, cancel),
        };
        if (row.Proxy is not null)
            new ProxyRoute(row, secrets.ProxyCredentials, isRefused).AddTo(handler);
        return handler;
    }

    /// <param name="ca">In PEM; empty for the authorities of the system.</param>
    /// <param name="flag">The flag that sets it, for the error.</param>
    public static SslClientAuthenticationOptions TlsOf(string ca, string flag) => new()
    {
        CertificateChainPolicy = TrustOf(ca),
        RemoteCertificateValidationCallback = (_, _, chain, errors) => RequireValid(chain, errors, flag),
    };

    /// <summary>Why a request got no answer, and what to do.</summary>
    public static string Explain(Exception error) => error.GetBaseException() switch
    {
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain }
            => "its name has no address. Correct the address, or the entry in DNS",
        SocketException { SocketErrorCode: SocketError.ConnectionRefused }
            => "nothing listens there. Start the store, or correct the address",
        RefusedException refused => refused.Message,
        var cause when error is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            => $"TLS fails: {cause.Message.TrimEnd('.')}. Check that this port speaks HTTPS",
        var cause => $"{cause.Message.TrimEnd('.')}. Check the store and the network",
    };

    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancel)
        => IPAddress.TryParse(host, out IPAddress? literal) ? [literal] : await Dns.GetHostAddressesAsync(host, cancel);

    public static async ValueTask<Stream> ConnectAsync(DnsEndPoint to, Func<IPAddress, bool> isRefused, CancellationToken cancel)
    {
        IPAddress[] addresses = await ResolveAsync(to.Host, cancel);
        if (addresses.Where(address => !isRefused(address)).ToArray() is not { Length: > 0 } allowed)
            throw new RefusedException(LinkLocal);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, to.Port, cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static X509ChainPolicy? TrustOf(string ca)
    {
        if (ca.Length == 0)
            return null;
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(PemText.Certificates(ca, "the CA"));
        return policy;
    }

    // Throws in place of answering false: the exception carries the reason.
    private static bool RequireValid(X509Chain? chain, SslPolicyErrors errors, string flag)
        => errors == SslPolicyErrors.None ? true : throw new RefusedException(
            errors == SslPolicyErrors.RemoteCertificateNameMismatch
                ? "its certificate is for another name. Give an address with a name that the certificate has"
                : $"its certificate is not trusted ({chain?.ChainStatus.FirstOrDefault().StatusInformation?.Trim()}). "
                    + $"Name its CA with {flag}");

    /// <summary>Its message says why there is no connection, and what to do.</summary>
    internal sealed class RefusedException(string message) : AuthenticationException(message);
}
