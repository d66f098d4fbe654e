using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Joining;

/// <summary>Responds on the membership port.</summary>
internal interface IPeerService
{
    /// <summary>Null on a host that is not a member yet.</summary>
    ClusterAuthority? Authority { get; }

    /// <summary>The credential of a SCRAM user, or why this host has none.</summary>
    (Scram? Credential, string Refusal) CredentialOf(string user);

    /// <summary>Called only after the peer has proved the credential of that user.</summary>
    Task<PeerResponse> RespondAsync(string user, PeerRequest request, CancellationToken cancel);
}

/// <summary>The membership port. It limits the number and the time of connections, and the rate of password guesses.</summary>
internal sealed class PeerListener : IAsyncDisposable
{
    private const int ConnectionsMax = 64;
    private static readonly TimeSpan GuessDelay = TimeSpan.FromSeconds(1);

    private readonly Socket _socket;
    private readonly IPeerService _service;
    private readonly ClusterAuthority _temporary = ClusterAuthority.CreateRandom();
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _connections = [];
    private readonly Task _accepting;

    private PeerListener(Socket socket, IPeerService service)
    {
        (_socket, _service) = (socket, service);
        _accepting = TcpPorts.AcceptAsync(socket, Admit, TimeProvider.System, _stopping.Token);
    }

    /// <param name="bind">The address to listen on.</param>
    /// <param name="service">Responds to requests.</param>
    /// <param name="cancel">Ends the name lookup.</param>
    /// <exception cref="StartupException">The port cannot be bound.</exception>
    public static async Task<PeerListener> StartAsync(HostPort bind, IPeerService service, CancellationToken cancel)
    {
        try
        {
            var endpoint = new IPEndPoint(await ListenAddress.ResolveAsync(bind.Host, cancel), bind.Port);
            return new PeerListener(TcpPorts.Listen(endpoint), service);
        }
        catch (SocketException error)
        {
            throw new StartupException(
                $"cannot listen for other hosts on {bind}: {error.Message}; "
                + "each node needs an IP address of its own, and a free port after its peer port");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _socket.Dispose();
        await _accepting;
        await Task.WhenAll(_connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private bool Admit(Socket accepted)
    {
        _connections.RemoveAll(connection => connection.IsCompleted);
        if (_connections.Count >= ConnectionsMax)
            return false;
        _connections.Add(Task.Run(() => ServeAsync(accepted)));
        return true;
    }

    private async Task ServeAsync(Socket socket)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        limit.CancelAfter(PeerFrames.Timeout);
        try
        {
            await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
            ClusterAuthority? authority = _service.Authority;
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = (authority ?? _temporary).Listener.Trust.CertificateContext,
                EnabledSslProtocols = SslProtocols.Tls13,
                ApplicationProtocols = [PeerFrames.Protocol],
                AllowTlsResume = false,
            };
            await tls.AuthenticateAsServerAsync(options, limit.Token);
            if (await AuthenticateAsync(tls, authority?.Listener.Pem, limit.Token) is not { } user)
                return;
            PeerRequest request = await PeerFrames.ReadAsync(tls, FormationJson.Default.PeerRequest, limit.Token);
            PeerResponse response = await _service.RespondAsync(user, request, limit.Token);
            await PeerFrames.WriteAsync(tls, response, FormationJson.Default.PeerResponse, limit.Token);
        }
        catch (Exception error) when (PeerFrames.IsPeerFault(error))
        {
            // The peer reports this, and tries again.
        }
    }

    private async Task<string?> AuthenticateAsync(SslStream tls, string? authority, CancellationToken cancel)
    {
        string first = await ReadAsync();
        (Scram? credential, string refusal) = _service.CredentialOf(Scram.Attribute(first, 'n'));
        if (credential is null)
        {
            await WriteAsync(new Handshake(Authority: authority, Error: refusal));
            return null;
        }

        string nonce = Scram.Attribute(first, 'r'), nonces = nonce + PeerFrames.NewNonce();
        await WriteAsync(new Handshake(credential.ServerFirst(nonces), authority));
        byte[] binding = Scram.BindingOf(tls.LocalCertificate!.GetRawCertData());
        (string expected, string own) = credential.Finals(nonce, nonces, binding);
        bool isProved = Scram.AreEqual(await ReadAsync(), expected);
        if (!isProved)
            await Task.Delay(GuessDelay, cancel);
        await WriteAsync(new Handshake(isProved ? own : "e=invalid-proof"));
        return isProved ? credential.User : null;

        async Task<string> ReadAsync() => (await PeerFrames.ReadAsync(tls, FormationJson.Default.Handshake, cancel)).Scram;

        Task WriteAsync(Handshake message) => PeerFrames.WriteAsync(tls, message, FormationJson.Default.Handshake, cancel);
    }
}
