using System.Formats.Asn1;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// The connection to the directory, relayed to a loopback port for libldap. On Linux, System.DirectoryServices.Protocols has no
/// timeout for a connect or a bind, and <c>LDAPTLS_REQCERT</c> or an <c>ldap.conf</c> can switch off its certificate check. So
/// TCP and TLS are done in this class, and closing the relay ends any call that blocks in libldap.
/// </summary>
internal sealed class LdapTunnel(IdentityRow provider) : IDisposable
{
    private const int ResponseBytesMax = 4096;

    // Message 1: an extended request with the OID of StartTLS (RFC 4511, 4.14).
    private static readonly byte[] StartTls =
        [0x30, 0x1d, 0x02, 0x01, 0x01, 0x77, 0x18, 0x80, 0x16, .. "1.3.6.1.4.1.1466.20037"u8];

    private readonly Uri _url = new(provider.Url);
    private readonly TcpClient _server = new() { NoDelay = true };
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private SslStream? _tls;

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
        _ = RelayAsync((Stream?)_tls ?? _server.GetStream());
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
        byte[] response = new byte[ResponseBytesMax];
        int length = 0;
        while (!AsnDecoder.TryReadEncodedValue(response.AsSpan(0, length), AsnEncodingRules.BER, out _, out _, out _, out _))
        {
            int read = length < response.Length ? await server.ReadAsync(response.AsMemory(length), cancel) : 0;
            length += read > 0 ? read : throw new IOException("no response to StartTLS. If this port expects TLS, use ldaps://");
        }

        AsnReader message = new AsnReader(response.AsMemory(0, length), AsnEncodingRules.BER).ReadSequence();
        message.ReadIntegerBytes();
        if (message.ReadSequence(new Asn1Tag(TagClass.Application, 24)).ReadEnumeratedBytes().Span is not [0])
            throw new IOException("the server refuses StartTLS. Give it a certificate, or use ldaps://");
    }

    private static async Task CopyAsync(Stream from, Stream to)
        => await Task.Run(() => from.CopyToAsync(to)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RelayAsync(Stream server)
    {
        try
        {
            using TcpClient library = await _listener.AcceptTcpClientAsync();
            library.NoDelay = true;
            NetworkStream local = library.GetStream();
            await Task.WhenAny(CopyAsync(local, server), CopyAsync(server, local));
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // The tunnel was closed first. If libldap is waiting, it reports the failure.
        }
    }
}
