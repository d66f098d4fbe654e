using System.Formats.Asn1;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// The connection to the directory, relayed to a loopback port for libldap. On Linux, System.DirectoryServices.Protocols has no
/// timeout for a connect or a bind, and <c>LDAPTLS_REQCERT</c> or an <c>ldap.conf</c> can switch off its certificate check. So
/// TCP and TLS are done in this class, and closing the relay ends any call that blocks in libldap.
/// Any local process can connect to that port, and .NET cannot point libldap at a Unix socket. So libldap first binds with a
/// random password, which the relay checks itself, and no other connection reaches the directory or takes libldap's place.
/// </summary>
internal sealed class LdapTunnel(IdentityRow provider) : IDisposable
{
    private const int MessageBytesMax = 4096, PasswordCharacters = 32, ConnectionsMax = 256;

    // Message 1: an extended request with the OID of StartTLS (RFC 4511, 4.14).
    private static readonly byte[] StartTls =
        [0x30, 0x1d, 0x02, 0x01, 0x01, 0x77, 0x18, 0x80, 0x16, .. "1.3.6.1.4.1.1466.20037"u8];

    // Message 1: a bind response with the result code for success (RFC 4511, 4.2.2).
    private static readonly byte[] Bound = [0x30, 0x0c, 0x02, 0x01, 0x01, 0x61, 0x07, 0x0a, 0x01, 0x00, 0x04, 0x00, 0x04, 0x00];

    private readonly Uri _url = new(provider.Url);
    private readonly TcpClient _server = new() { NoDelay = true };
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private SslStream? _tls;

    /// <summary>The password of the first bind on the port.</summary>
    public string Password { get; } = RandomNumberGenerator.GetHexString(PasswordCharacters);

    public async Task ConnectAsync(CancellationToken cancel) => await _server.ConnectAsync(_url.IdnHost, _url.Port, cancel);

    public async Task EncryptAsync(CancellationToken cancel)
    {
        if (_url.Scheme == "ldap")
            await StartTlsAsync(_server.GetStream(), cancel);
        RemoteCertificateValidationCallback verify = HttpHandlers.RequireValid("--ca-file");
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = _url.IdnHost,
            AllowTlsResume = false,
            CertificateChainPolicy = HttpHandlers.TrustOf(provider.Ca.ToStringUtf8()),
            RemoteCertificateValidationCallback = (sender, leaf, chain, errors)
                => provider.Ldap.Tls == LdapProvider.TlsUnverified || verify(sender, leaf, chain, errors),
        };
        _tls = new SslStream(_server.GetStream());
        await _tls.AuthenticateAsClientAsync(options, cancel);
    }

    /// <summary>Relays one connection, and returns its port. The port stays taken, so no other process gets a password.</summary>
    public int Listen()
    {
        _listener.Start();
        _ = AcceptAsync((Stream?)_tls ?? _server.GetStream());
        return ((IPEndPoint)_listener.LocalEndpoint).Port;
    }

    /// <summary>Makes the current and all later calls of libldap fail. Thread-safe.</summary>
    public void Abort()
    {
        _server.Dispose();
        _listener.Dispose();
    }

    public void Dispose()
    {
        Abort();
        _tls?.Dispose();
    }

    private static async Task StartTlsAsync(NetworkStream server, CancellationToken cancel)
    {
        await server.WriteAsync(StartTls, cancel);
        byte[] response = await ReadMessageAsync(server, cancel)
            ?? throw new IOException("no response to StartTLS. If this port expects TLS, use ldaps://");
        AsnReader message = new AsnReader(response, AsnEncodingRules.BER).ReadSequence();
        message.ReadIntegerBytes();
        if (message.ReadSequence(new Asn1Tag(TagClass.Application, 24)).ReadEnumeratedBytes().Span is not [0])
            throw new IOException("the server refuses StartTLS. Give it a certificate, or use ldaps://");
    }

    // Null if the stream ends first, or the message is too long.
    private static async Task<byte[]?> ReadMessageAsync(NetworkStream from, CancellationToken cancel)
    {
        byte[] message = new byte[MessageBytesMax];
        int length = 0;
        while (!AsnDecoder.TryReadEncodedValue(message.AsSpan(0, length), AsnEncodingRules.BER, out _, out _, out _, out _))
        {
            int read = length < message.Length ? await from.ReadAsync(message.AsMemory(length), cancel) : 0;
            if (read == 0)
                return null;
            length += read;
        }

        return message[..length];
    }

    private static async Task CopyAsync(Stream from, Stream to)
        => await Task.Run(() => from.CopyToAsync(to)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Connections are checked side by side, so that a silent one does not hold up libldap.
    private async Task AcceptAsync(Stream server)
    {
        try
        {
            for (int accepted = 0; accepted < ConnectionsMax; accepted++)
                _ = RelayAsync(await _listener.AcceptTcpClientAsync(), server);
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // The tunnel was closed.
        }
    }

    private async Task RelayAsync(TcpClient client, Stream server)
    {
        using var timeout = new CancellationTokenSource(LdapSession.StepTimeout);
        try
        {
            client.NoDelay = true;
            NetworkStream local = client.GetStream();
            if (await ReadMessageAsync(local, timeout.Token) is not { Length: > PasswordCharacters } bind
                || !CryptographicOperations.FixedTimeEquals(bind.AsSpan(^PasswordCharacters), Encoding.ASCII.GetBytes(Password)))
                return;
            await local.WriteAsync(Bound, timeout.Token);
            await Task.WhenAny(CopyAsync(local, server), CopyAsync(server, local));
        }
        catch (Exception error)
            when (error is IOException or SocketException or InvalidOperationException or OperationCanceledException)
        {
            // If libldap is waiting, it reports the failure.
        }
        finally
        {
            client.Dispose();
        }
    }
}
