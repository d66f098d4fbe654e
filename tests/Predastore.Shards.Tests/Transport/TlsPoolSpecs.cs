using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit;

namespace Predastore.Shards.Tests.Transport;

public sealed class TlsPoolSpecs
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);
    private static readonly TransportOptions Patient = new() { DialTimeout = Patience, HandshakeTimeout = Patience };

    private static readonly StreamHandler Answer = async (stream, _, cancel) =>
    {
        await stream.ReadAsync(new byte[1], cancel);
        stream.CompleteReads();
        await stream.WriteAsync(new byte[1], last: true, cancel);
    };

    [Fact]
    public async Task Dials_of_one_peer_should_be_few_at_once()
    {
        const int few = 3;
        using DevelopmentCa ca = DevelopmentCa.Create("test cluster");
        using ClusterTrust trust = ClusterTrustSpecs.TrustOf(ca, 2);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var peer = new Peer(1, "127.0.0.1", ((IPEndPoint)silent.LocalEndpoint).Port);
        await using var transport = new TlsTransport(trust, new TransportOptions
        {
            DialsPerPeerMax = few,
            DialTimeout = TimeSpan.FromSeconds(1),
            BackoffMin = TimeSpan.FromMinutes(1),
            BackoffMax = TimeSpan.FromMinutes(1),
        });

        Task[] opens = [.. Enumerable.Range(0, 10 * few).Select(_ => transport.OpenAsync(peer, CancellationToken.None).AsTask())];
        foreach (Task open in opens)
            await Assert.ThrowsAsync<TransportException>(() => open.WaitAsync(Patience));

        int dialled = 0;
        for (; silent.Pending(); dialled++)
            (await silent.AcceptSocketAsync()).Dispose();
        Assert.Equal(few, dialled);
    }

    [Fact]
    public async Task Caller_that_gives_up_should_leave_its_connection_to_the_next()
    {
        await using var node = new SlowNode(dialsMax: 1);
        using var impatient = new CancellationTokenSource();
        Task<ITransportStream> first = node.OpenAsync(impatient.Token);
        Socket dialled = await node.AcceptAsync();
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.WaitAsync(Patience));

        Task<ITransportStream> second = node.OpenAsync(CancellationToken.None);
        await using SslStream secured = await node.HandshakeAsync(dialled);

        await using ITransportStream stream = await second.WaitAsync(Patience);
        Assert.False(node.IsDialled);
    }

    [Fact]
    public async Task Connection_given_back_should_go_to_who_waits_for_a_slow_dial()
    {
        await using var node = new SlowNode(dialsMax: 1);
        Task<ITransportStream> first = node.OpenAsync(CancellationToken.None);
        await using SslStream secured = await node.HandshakeAsync(await node.AcceptAsync());
        ITransportStream stream = await first.WaitAsync(Patience);

        Task<ITransportStream> second = node.OpenAsync(CancellationToken.None);
        using Socket slow = await node.AcceptAsync();
        Assert.False(second.IsCompleted);
        await stream.WriteAsync(new byte[1], last: true, CancellationToken.None);
        stream.CompleteReads();
        await stream.DisposeAsync();

        await using ITransportStream used = await second.WaitAsync(Patience);
        Assert.True(used.Reused);
    }

    [Fact]
    public async Task Second_burst_should_repeat_no_handshake()
    {
        await using var harness = new TransportHarness(TransportKind.Tls, Answer, Patient);

        await BurstAsync(harness.Transport, harness.Peer, 70);
        Assert.Equal(0, await BurstAsync(harness.Transport, harness.Peer, 70));
    }

    [Fact]
    public async Task Peers_should_share_the_limit_of_idle_connections()
    {
        TransportOptions options = Patient with { PooledMax = 4, DialsPerPeerMax = 1 };
        await using var harness = new TransportHarness(TransportKind.Tls, Answer, options);
        await using var listener = TlsListener.Start(new(IPAddress.Loopback, 0), harness.ServerTrust, Answer, Patient, null);
        var second = new Peer(1, "127.0.0.1", listener.Endpoint!.Port);

        Peer first = harness.Peer;
        foreach ((Peer peer, int dials) in new[] { (first, 5), (first, 1), (second, 5), (first, 3), (second, 3) })
            Assert.Equal(dials, await BurstAsync(harness.Transport, peer, 5));
    }

    [Fact]
    public async Task Peer_that_is_no_longer_used_should_give_up_its_share_of_idle_connections()
    {
        var time = new FakeTimeProvider();
        TransportOptions options = Patient with { PooledMax = 4, DialsPerPeerMax = 1, Time = time };
        await using var harness = new TransportHarness(TransportKind.Tls, Answer, options);
        await using var listener = TlsListener.Start(new(IPAddress.Loopback, 0), harness.ServerTrust, Answer, Patient, null);
        await BurstAsync(harness.Transport, new Peer(1, "127.0.0.1", listener.Endpoint!.Port), 1);

        time.Advance(options.PooledIdle);
        await BurstAsync(harness.Transport, harness.Peer, 4);

        Assert.Equal(0, await BurstAsync(harness.Transport, harness.Peer, 4));
    }

    // Returns how many connections were dialled.
    private static async Task<int> BurstAsync(ITransport transport, Peer peer, int count)
    {
        List<ITransportStream> streams = [];
        while (streams.Count < count) streams.Add(await transport.OpenAsync(peer, CancellationToken.None));
        int dialled = streams.Count(stream => !stream.Reused);
        foreach (ITransportStream stream in streams)
        {
            await stream.WriteAsync(new byte[1], last: true, CancellationToken.None);
            await stream.ReadAsync(new byte[1], CancellationToken.None);
            stream.CompleteReads();
            await stream.DisposeAsync();
        }
        return dialled;
    }

    /// <summary>Node 1, which shakes hands only when it is told to, and a transport that dials it.</summary>
    private sealed class SlowNode : IAsyncDisposable
    {
        private readonly DevelopmentCa _ca = DevelopmentCa.Create("test cluster");
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly ClusterTrust _own;
        private readonly ClusterTrust _trust;
        private readonly TlsTransport _transport;
        private readonly Peer _peer;

        public SlowNode(int dialsMax)
        {
            (_own, _trust) = (ClusterTrustSpecs.TrustOf(_ca, 1), ClusterTrustSpecs.TrustOf(_ca, 2));
            _listener.Start();
            _peer = new Peer(1, "127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);
            _transport = new TlsTransport(_trust, new TransportOptions { DialsPerPeerMax = dialsMax, DialTimeout = Patience });
        }

        public bool IsDialled => _listener.Pending();

        public Task<ITransportStream> OpenAsync(CancellationToken cancel) => _transport.OpenAsync(_peer, cancel).AsTask();

        public Task<Socket> AcceptAsync() => _listener.AcceptSocketAsync().WaitAsync(Patience);

        public async Task<SslStream> HandshakeAsync(Socket dialled)
        {
            var secured = new SslStream(new NetworkStream(dialled, ownsSocket: true));
            await secured.AuthenticateAsServerAsync(_own.ServerOptions()).WaitAsync(Patience);
            return secured;
        }

        public async ValueTask DisposeAsync()
        {
            await _transport.DisposeAsync();
            _listener.Dispose();
            _own.Dispose();
            _trust.Dispose();
            _ca.Dispose();
        }
    }
}
