using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Predastore.Http.Server;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Door;

/// <summary>A door that closes: every request that was sent is answered, and every client learns in time that it has to go elsewhere.</summary>
[Trait("Tier", "Full")]
public sealed class DoorClosingSpecs : DoorSpecs
{
    private const int Clients = 12;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly byte[] Request = Encoding.ASCII.GetBytes("GET /_/health/live HTTP/1.1\r\nHost: x\r\n\r\n");

    [Fact]
    public async Task Client_that_keeps_its_connection_should_be_told_to_close_it()
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(_door.Plain);
        Assert.DoesNotContain("Connection", (await AskAsync(client)).Headers.Keys);

        using var limit = new CancellationTokenSource(Patience);
        Task<int> closing = _door.CloseAsync(limit.Token);
        RawAnswer last;
        do
            last = await AskAsync(client);
        while (last.Status == 200 && !last.Headers.ContainsKey("Connection"));

        Assert.Equal((200, "close"), (last.Status, last.Headers["Connection"]));
        Assert.Equal(0, await closing);
        Assert.Equal(SocketError.ConnectionRefused, (await Assert.ThrowsAsync<SocketException>(() => AskNewAsync(_door.Plain))).SocketErrorCode);
    }

    [Fact]
    public async Task Client_that_pauses_between_requests_should_be_told_as_well()
    {
        var watch = new HandWatch();
        await using WireDoor door = await WireDoor.StartAsync(time: watch);
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(door.Plain);
        await AskAsync(client);

        // Each call looks once for connections that may end.
        await door.CloseAsync(new CancellationToken(canceled: true));
        watch.Seconds = 2;
        await door.CloseAsync(new CancellationToken(canceled: true));

        RawAnswer last = await AskAsync(client);
        Assert.Equal((200, "close"), (last.Status, last.Headers["Connection"]));
    }

    [Fact]
    public async Task New_connections_should_be_served_or_refused_and_never_reset()
    {
        IPEndPoint door = _door.Plain;
        var outcomes = new ConcurrentBag<string>();
        Task[] clients = [.. Enumerable.Range(0, Clients).Select(_ => Task.Run(async () =>
        {
            try
            {
                while ((await AskNewAsync(door)).Status == 200)
                {
                }

                outcomes.Add("the connection ended without an answer");
            }
            catch (SocketException e)
            {
                outcomes.Add(e.SocketErrorCode.ToString());
            }
        }))];
        await Task.Delay(TimeSpan.FromMilliseconds(300));

        using var limit = new CancellationTokenSource(Patience);
        Assert.Equal(0, await _door.CloseAsync(limit.Token));

        await Task.WhenAll(clients).WaitAsync(Patience);
        Assert.All(outcomes, outcome => Assert.Equal(nameof(SocketError.ConnectionRefused), outcome));
        Assert.Equal(Clients, outcomes.Count);
    }

    [Fact]
    public async Task Requests_of_http2_should_be_served_until_a_new_connection_is_refused()
    {
        using HttpClient client = _door.Client();
        var outcomes = new ConcurrentBag<HttpRequestException>();
        Task[] requests = [.. Enumerable.Range(0, Clients).Select(_ => Task.Run(async () =>
        {
            try
            {
                while (true)
                {
                    using var request = new HttpRequestMessage(HttpMethod.Get, "/_/health/live") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
                    using HttpResponseMessage answer = await client.SendAsync(request);
                    Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
                }
            }
            catch (HttpRequestException e)
            {
                outcomes.Add(e);
            }
        }))];
        await Task.Delay(TimeSpan.FromMilliseconds(500));

        using var limit = new CancellationTokenSource(Patience);
        Assert.Equal(0, await _door.CloseAsync(limit.Token));

        await Task.WhenAll(requests).WaitAsync(Patience);
        Assert.Equal(Clients, outcomes.Count);
        Assert.All(outcomes, outcome => Assert.True(
            outcome.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused }, $"{outcome}"));
    }

    [Fact]
    public async Task Request_that_does_not_end_should_be_counted_when_the_time_is_over()
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(_door.Plain);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("PUT /bucket/key HTTP/1.1\r\nHost: x\r\n"));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));

        Assert.Equal(1, await _door.CloseAsync(limit.Token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connection_should_wait_for_a_restart_but_not_for_a_stop_or_for_ever(bool lastRestartHangs)
    {
        var time = new FakeTimeProvider();
        bool restarts = true;
        using var ports = new ReservedPorts(() => restarts, time);
        var address = new IPEndPoint(IPAddress.Parse("127.0.0.2"), _door.Plain.Port);
        using var limit = new CancellationTokenSource(Patience);
        await using (WireDoor first = await StartAsync())
            await first.CloseAsync(limit.Token);

        using var client = new TcpClient();
        await client.ConnectAsync(address, limit.Token);
        Task<RawAnswer> waiting = AskAsync(client);
        await using WireDoor second = await StartAsync();
        Assert.Equal(200, (await waiting).Status);

        client.Close();
        restarts = lastRestartHangs;
        await second.CloseAsync(limit.Token);
        Assert.Equal(restarts, ports.Has(address.Port));
        time.Advance(ReservedPorts.Limit);
        SocketException refused = await Assert.ThrowsAsync<SocketException>(() => AskNewAsync(address));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);

        Task<WireDoor> StartAsync() => WireDoor.StartAsync(
            change: options => options with { Endpoint = null, Console = null, Plain = address, ReservedPorts = ports });
    }

    private static async Task<RawAnswer> AskNewAsync(IPEndPoint door)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(door);
        return await AskAsync(client);
    }

    private static async Task<RawAnswer> AskAsync(TcpClient client)
    {
        using var limit = new CancellationTokenSource(Patience);
        await client.GetStream().WriteAsync(Request, limit.Token);
        return await RawHttp.ReadAsync(client.GetStream(), isHead: false, limit.Token);
    }

    private sealed class HandWatch : TimeProvider
    {
        public int Seconds { get; set; }

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }
}
