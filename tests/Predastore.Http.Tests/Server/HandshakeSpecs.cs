using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

/// <summary>Slow TLS handshakes at a server that is full or stops.</summary>
public sealed class HandshakeSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    private WireDoor _door = null!;

    public static TheoryData<TlsEngine> Engines => HttpsSpecs.Engines;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _door.DisposeAsync();
        Assert.Empty(_door.Complaints);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Full_server_should_end_a_silent_connection_and_let_a_handshake_finish(TlsEngine engine)
    {
        await StartAsync(engine, connectionsMax: 2);
        await using SlowClient slow = await GreetAsync(), silent = await ConnectAsync(), late = await ConnectAsync();

        Assert.Equal(200, await late.RequestAsync(_door));

        Assert.True(silent.IsEnded);
        Assert.Equal(200, await slow.RequestAsync(_door));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Server_that_is_full_of_stalled_handshakes_should_make_room(TlsEngine engine)
    {
        await StartAsync(engine, connectionsMax: 1);
        await using SlowClient stalled = await GreetAsync(), late = await ConnectAsync();

        Assert.Equal(200, await late.RequestAsync(_door));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    [Trait("Tier", "Full")]
    public async Task Stopping_server_should_end_a_silent_connection_and_let_a_handshake_finish(TlsEngine engine)
    {
        await StartAsync(engine, connectionsMax: 2);
        await using SlowClient slow = await GreetAsync(), silent = await ConnectAsync();
        using var limit = new CancellationTokenSource(2 * Patience);

        Task<int> closing = _door.CloseAsync(limit.Token);

        await Waiting.UntilAsync(() => silent.IsEnded, "the silent connection has ended");
        Assert.Equal(200, await slow.RequestAsync(_door));
        Assert.Equal(0, await closing);
    }

    private async Task StartAsync(TlsEngine engine, int connectionsMax) => _door = await WireDoor.StartAsync(
        new S3Limits { ConnectionsMax = connectionsMax, IdleWhenFull = TimeSpan.FromMilliseconds(50), Handshake = 3 * Patience },
        change: given => given with { TlsEngine = engine });

    private async Task<SlowClient> ConnectAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, _door.Https.Port);
        return new SlowClient(socket);
    }

    private async Task<SlowClient> GreetAsync()
    {
        SlowClient client = await ConnectAsync();
        client.SendHello(_door);
        await Waiting.UntilAsync(() => client.DataAvailable, "the server has answered the hello");
        return client;
    }

    // Reads nothing until it has a request to send.
    private sealed class SlowClient(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        private readonly TaskCompletionSource _reading = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Task<SslStream>? _handshake;

        public bool IsEnded => Socket.Poll(0, SelectMode.SelectRead) && Socket.Available == 0;

        public void SendHello(WireDoor door) => _handshake ??= ShakeHandsAsync(door);

        public async Task<int> RequestAsync(WireDoor door)
        {
            SendHello(door);
            _reading.SetResult();
            using var limit = new CancellationTokenSource(Patience);
            await using SslStream tls = await _handshake!.WaitAsync(limit.Token);
            await tls.WriteAsync("GET /_/health/live HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray(), limit.Token);
            return (await RawHttp.ReadAsync(tls, isHead: false, limit.Token)).Status;
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _reading.Task;
            return await base.ReadAsync(buffer, cancellationToken);
        }

        private async Task<SslStream> ShakeHandsAsync(WireDoor door)
        {
            var tls = new SslStream(this);
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = door.Trust });
            return tls;
        }
    }
}
