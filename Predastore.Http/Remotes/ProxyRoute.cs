using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;

namespace Predastore.Http.Remotes;

/// <summary>
/// Connects to a remote through its proxy. The handler of .NET would send the credentials only after a 407, and would then
/// repeat a request whose body is used up. So this class opens the tunnels itself. Thread-safe.
/// </summary>
internal sealed class ProxyRoute(RemoteRow row, string credentials, Func<IPAddress, bool> isRefused)
{
    public const string CredentialsAdvice = "Give its user and password with --proxy and --proxy-credentials-file";

    private const int HeadBytesMax = 16 << 10;

    // Where only the proxy resolves outside names, the resolver of a node may never respond.
    private static readonly TimeSpan LookupMax = TimeSpan.FromSeconds(2);

    private readonly Uri _proxy = new(row.Proxy.Address), _store = new(row.Address);

    /// <summary>The value of <c>Proxy-Authorization</c>.</summary>
    public static string AuthorizationOf(string credentials)
        => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}";

    /// <summary>The status in the head of a response; null if it is not HTTP.</summary>
    public static int? StatusOf(string head) => head.Split([' ', '\r'], 3) is ["HTTP/1.0" or "HTTP/1.1", { Length: 3 } code, _]
        && code.All(char.IsAsciiDigit) && int.TryParse(code, CultureInfo.InvariantCulture, out int status) ? status : null;

    public void AddTo(SocketsHttpHandler handler)
    {
        // Plain requests go to the proxy with their whole URL. TLS to the proxy is added below the handler.
        if (row.IsPlain)
            (handler.UseProxy, handler.Proxy) = (true, new WebProxy(new Uri($"http://{_proxy.Host}:{_proxy.Port}")));
        handler.ConnectCallback = (context, cancel) => ConnectAsync(context.DnsEndPoint, cancel);
    }

    // Byte by byte, because whatever follows the head belongs to the tunnel.
    private static async Task<string> ReadHeadAsync(Stream stream, CancellationToken cancel)
    {
        byte[] head = new byte[HeadBytesMax];
        for (int length = 1; length <= head.Length; length++)
        {
            await stream.ReadExactlyAsync(head.AsMemory(length - 1, 1), cancel);
            if (head.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
                return Encoding.Latin1.GetString(head, 0, length);
        }

        return "";
    }

    private static async Task<SslStream> WithTlsAsync(Stream inner, string host, string ca, string flag, CancellationToken cancel)
    {
        var tls = new SslStream(inner);
        try
        {
            SslClientAuthenticationOptions options = RemoteSockets.TlsOf(ca, flag);
            options.TargetHost = host;
            await tls.AuthenticateAsClientAsync(options, cancel);
            return tls;
        }
        catch
        {
            await tls.DisposeAsync();
            throw;
        }
    }

    private async ValueTask<Stream> ConnectAsync(DnsEndPoint to, CancellationToken cancel)
    {
        await RequireAllowedStoreAsync(cancel);
        Stream stream = await ConnectToProxyAsync(to, cancel);

        // The handler would take the TLS of the proxy for that of the store, and send plain text through the tunnel.
        return stream is SslStream && !row.IsPlain
            ? await WithTlsAsync(stream, to.Host.Trim('[', ']'), row.Ca, "--ca", cancel)
            : stream;
    }

    private async Task<Stream> ConnectToProxyAsync(DnsEndPoint to, CancellationToken cancel)
    {
        Stream? stream = null;
        try
        {
            stream = await AddressFilter.ConnectAsync(new DnsEndPoint(_proxy.IdnHost, _proxy.Port), isRefused, cancel);
            if (_proxy.Scheme == "https")
                stream = await WithTlsAsync(stream, _proxy.IdnHost, row.Proxy.Ca, "--proxy-ca", cancel);
            if (!row.IsPlain)
                await OpenTunnelAsync(stream, to, cancel);
            (Stream open, stream) = (stream, null);
            return open;
        }
        catch (Exception error) when (error is SocketException or IOException or AuthenticationException)
        {
            string reason = error.GetBaseException() switch
            {
                SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                    => "the connection was refused. Start the proxy, or correct --proxy",
                OutboundRefusedException or SocketException => RemoteSockets.Explain(error),
                var cause => $"{cause.Message.TrimEnd('.')}. Check the scheme and the port of --proxy",
            };
            throw new OutboundRefusedException($"its proxy {row.Proxy.Address} fails: {reason}");
        }
        finally
        {
            if (stream is not null)
                await stream.DisposeAsync();
        }
    }

    // The proxy chooses among the addresses, so one refused address is enough. A name that only it resolves is allowed.
    private async Task RequireAllowedStoreAsync(CancellationToken cancel)
    {
        IPAddress[] addresses;
        try
        {
            addresses = await AddressFilter.ResolveAsync(_store.IdnHost, cancel).WaitAsync(LookupMax, cancel);
        }
        catch (Exception error) when (error is SocketException or TimeoutException)
        {
            return;
        }

        if (addresses.Any(isRefused))
            throw new OutboundRefusedException(AddressFilter.LinkLocalMessage);
    }

    private async Task OpenTunnelAsync(Stream stream, DnsEndPoint to, CancellationToken cancel)
    {
        string target = $"{(_store.HostNameType == UriHostNameType.IPv6 ? _store.Host : to.Host)}:{to.Port}";
        string authorization = credentials.Length > 0 ? $"Proxy-Authorization: {AuthorizationOf(credentials)}\r\n" : "";
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes(
                $"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\nUser-Agent: predastore\r\n{authorization}\r\n"),
            cancel);

        // The text of the response is not repeated, because a proxy may quote the request.
        int? status = StatusOf(await ReadHeadAsync(stream, cancel));
        if (status is >= 200 and < 300)
            return;

        throw new OutboundRefusedException(status switch
        {
            null => "its response is not HTTP. Check the scheme and the port of --proxy",
            407 => $"it responds with 407. {CredentialsAdvice}",
            _ => $"it responds with {status} to CONNECT {target}. Check that it allows and reaches this address",
        });
    }
}
