using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Joining;

/// <summary>Only a host with the right credential, and with a direct TLS connection, gets a request through.</summary>
public sealed class PeerChannelSpecs : IPeerService, IDisposable
{
    private readonly ClusterAuthority _authority = ClusterAuthority.CreateRandom();
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly JoinToken _token;
    private int _requests;

    public PeerChannelSpecs() => _token = JoinToken.Issue(_authority, "id", DateTimeOffset.UtcNow);

    public void Dispose() => _network.Dispose();

    [Fact]
    public async Task Token_should_work_only_with_its_own_expiry_secret_and_ca()
    {
        await using PeerListener listener = await PeerListener.StartAsync(At(1), this, default);

        Assert.Contains("did not issue", await AskAsync(_token with { Id = _token.Id.Replace("s3d1-", "s3d1-1") }));
        Assert.Contains("another cluster", await AskAsync(_token with { Pin = ClusterAuthority.CreateRandom().Pin() }));
        Assert.Equal(0, _requests);
        Assert.Equal("served", await AskAsync(_token));

        async Task<string?> AskAsync(JoinToken token)
            => (await new PeerClient(token.Credential(), token.Pin).AskAsync(At(1), new(), default)).Problem;
    }

    [Fact]
    public async Task Proxy_that_terminates_tls_should_get_no_request_through()
    {
        using var limit = new CancellationTokenSource(WaitLimit.Seconds(60));
        await using PeerListener listener = await PeerListener.StartAsync(At(1), this, limit.Token);
        using Socket proxy = TcpPorts.Listen(new IPEndPoint(IPAddress.Parse(_network.Host(2)), PeerPorts.Default.Membership));
        using ClusterTrust other = ClusterAuthority.CreateRandom().Listener.Trust;
        Task<PeerResponse> asked = new PeerClient(_token.Credential()).AskAsync(At(2), new(), limit.Token);

        await using var front = new SslStream(new NetworkStream(await proxy.AcceptAsync(limit.Token), ownsSocket: true));
        await front.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions { ServerCertificate = other.Certificate }, limit.Token);
        using var tcp = new TcpClient(_network.Host(1), PeerPorts.Default.Membership);
        await using var back = new SslStream(tcp.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        await back.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "any" }, limit.Token);
        _ = Task.WhenAll(front.CopyToAsync(back, limit.Token), back.CopyToAsync(front, limit.Token));

        Assert.Contains("did not issue", (await asked).Problem);
        Assert.Equal(0, _requests);
    }

    ClusterAuthority IPeerService.Authority => _authority;

    (Scram? Credential, string Refusal) IPeerService.CredentialOf(string user)
        => (JoinToken.OfId(user, _authority, "id")?.Credential(), "no token");

    Task<PeerResponse> IPeerService.RespondAsync(string user, PeerRequest request, CancellationToken cancel)
    {
        _requests++;
        return Task.FromResult(new PeerResponse("served"));
    }

    private HostPort At(int host) => new(_network.Host(host), PeerPorts.Default.Membership);
}
