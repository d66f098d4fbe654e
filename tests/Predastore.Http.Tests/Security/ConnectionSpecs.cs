using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Security;

/// <summary>
/// Clients that hold connections, send slowly, or stop: cut in time, each by the limit that is meant for it.
/// A test shortens only that limit, and only after its setup. The defaults are pinned below.
/// </summary>
[Trait("Tier", "Full")]
public sealed class ConnectionSpecs : IAsyncLifetime
{
    private const int ConnectionsMax = 20;

    private static readonly TimeSpan Short = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);
    private static readonly S3Limits FastReaders = new() { RateGrace = Grace, AnswerBytesPerSecondMin = 16 << 20 };

    private static readonly byte[] Live = "GET /_/health/live HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray();

    private readonly Stack<WireDoor> _doors = new();

    private WireDoor Door => _doors.Peek();

    private S3Call Put => Door.Call("PUT", "/bucket/key") with { Payload = "UNSIGNED-PAYLOAD" };

    public async Task InitializeAsync()
    {
        _doors.Push(await WireDoor.StartAsync());
        Assert.Equal(200, (await Door.Call("PUT", "/bucket").SendAsync()).Status);
        Assert.Equal(200, (await Door.Call("PUT", "/bucket/key", "old"u8.ToArray()).SendAsync()).Status);
    }

    public async Task DisposeAsync()
    {
        foreach (WireDoor door in _doors)
            await door.DisposeAsync();
    }

    [Fact]
    public void S17_every_limit_should_be_what_the_product_promises()
    {
        var limits = new S3Limits();
        Assert.Equal(TimeSpan.FromSeconds(10), limits.Headers);
        Assert.Equal(TimeSpan.FromSeconds(60), limits.Handshake);
        Assert.Equal(TimeSpan.FromSeconds(120), limits.Idle);
        Assert.Equal(TimeSpan.FromSeconds(30), limits.BodyIdle);
        Assert.Equal((20_000, 5), (limits.ConnectionsMax, limits.IdleWhenFull.TotalSeconds));
        Assert.Equal((8192, 128), (limits.HeaderBytesMax, limits.StreamsPerConnectionMax));
        Assert.Equal((100, 100, 30), (limits.BodyBytesPerSecondMin, limits.AnswerBytesPerSecondMin, limits.RateGrace.TotalSeconds));
    }

    [Fact]
    public async Task S17_CVE_2022_31028_idle_connections_should_be_ended()
    {
        await LimitAsync(new S3Limits { ConnectionsMax = ConnectionsMax, Idle = Short });
        var clients = new List<TcpClient>();
        try
        {
            for (int i = 0; i < ConnectionsMax; i++)
            {
                var client = new TcpClient();
                clients.Add(client);
                await client.ConnectAsync(Door.Plain);
            }

            foreach (TcpClient client in clients)
                Assert.InRange(await EndAsync(client), TimeSpan.Zero, Patience);
            await KeptAsync();
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    public async Task F20_idle_connection_should_make_room_and_a_request_go_on()
    {
        await LimitAsync(new S3Limits { ConnectionsMax = 2, IdleWhenFull = Short / 10 });
        int before = Door.Store.Bodies;
        using TcpClient busy = await SendAsync(Encoding.Latin1.GetBytes((Put with { Length = 10 }).Head));
        await Waiting.UntilAsync(() => Door.Store.Bodies > before, "the oldest connection has a request");
        using TcpClient idle = await SendAsync(Live);
        Assert.Equal(200, (await AnswerAsync(idle)).Status);

        using TcpClient late = await SendAsync(Live);

        Assert.Equal(200, (await AnswerAsync(late)).Status);
        await Waiting.UntilAsync(() => IsEnded(idle), "the idle connection has made room");
        await busy.GetStream().WriteAsync(new byte[10]);
        Assert.Equal(200, (await AnswerAsync(busy)).Status);
    }

    [Fact]
    public async Task F20_idle_connection_of_http2_should_make_room()
    {
        await LimitAsync(new S3Limits { ConnectionsMax = 1, IdleWhenFull = Short / 10 });
        await using RawHttp2 first = await RawHttp2.ConnectAsync(Door);
        await using RawHttp2 second = await RawHttp2.ConnectAsync(Door);
        await DrainAsync(first.Stream).WaitAsync(Patience);
    }

    [Fact]
    public async Task S17_crowd_over_the_cap_should_take_turns_and_lose_no_request()
    {
        await LimitAsync(new S3Limits { ConnectionsMax = 4, IdleWhenFull = Patience / 2 });
        var clients = new List<TcpClient>();
        try
        {
            // All connect before any of them sends, and none leaves by itself.
            for (int i = 0; i < 40; i++)
                clients.Add(await SendAsync([]));
            foreach (TcpClient client in clients)
            {
                await client.GetStream().WriteAsync(Live);
                Assert.Equal(200, (await AnswerAsync(client)).Status);
            }
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    public async Task S17_slow_headers_should_be_cut()
    {
        await LimitAsync(new S3Limits { Headers = Short });
        using TcpClient client = await SendAsync("GET / HTTP/1.1\r\nHost: a\r\n"u8.ToArray());
        using var stop = new CancellationTokenSource();
        Task trickle = TrickleAsync(client, "X-A: 1\r\n"u8.ToArray(), stop.Token);
        Assert.InRange(await EndAsync(client), TimeSpan.Zero, Patience);
        await stop.CancelAsync();
        await trickle;
    }

    [Fact]
    public async Task S17_reader_that_stops_should_be_cut()
    {
        byte[] large = new byte[32 << 20];
        Assert.Equal(200, (await Door.Call("PUT", "/bucket/large", large).SendAsync()).Status);
        await LimitAsync(FastReaders);
        long before = Door.Store.Answered;
        using TcpClient client = await SendAsync(Encoding.Latin1.GetBytes(Door.Call("GET", "/bucket/large").Head));
        NetworkStream answer = client.GetStream();

        // What is written to a connection that the other side has ended comes back as an error.
        await Waiting.UntilAsync(() => !TrySend(client), "the connection is ended");

        // Until then the system held little for it, on either side.
        Assert.InRange(Door.Store.Answered - before, 1, 1 << 20);
        Assert.InRange(await DrainAsync(answer), 0, large.Length - 1);
        await KeptAsync();
    }

    [Fact]
    public async Task Reader_that_pauses_should_get_all_while_its_average_rate_is_above_the_minimum()
    {
        await using WireDoor lenient = await WireDoor.StartAsync(new S3Limits { RateGrace = Grace });
        byte[] large = new byte[8 << 20];
        Assert.Equal(200, (await lenient.Call("PUT", "/bucket").SendAsync()).Status);
        Assert.Equal(200, (await lenient.Call("PUT", "/bucket/large", large).SendAsync()).Status);
        using TcpClient paused = await SendAsync(Encoding.Latin1.GetBytes(lenient.Call("GET", "/bucket/large").Head), lenient);

        // The pause lasts until the server with the high minimum rate has ended two readers, one after the other.
        Assert.Equal(200, (await Door.Call("PUT", "/bucket/large", large).SendAsync()).Status);
        await LimitAsync(FastReaders);
        for (int i = 0; i < 2; i++)
        {
            using TcpClient stopped = await SendAsync(Encoding.Latin1.GetBytes(Door.Call("GET", "/bucket/large").Head));
            await Waiting.UntilAsync(() => !TrySend(stopped), "the connection is ended");
        }

        Assert.InRange(lenient.Store.Answered, 1, large.Length - 1);
        Assert.Equal(large.Length, (await AnswerAsync(paused)).Body.Length);
    }

    [Fact]
    public async Task S17_slow_body_should_be_cut_and_the_old_object_stay()
    {
        await LimitAsync(new S3Limits { RateGrace = Grace });
        using TcpClient client = await SendAsync(Encoding.Latin1.GetBytes((Put with { Length = 100_000 }).Head));
        using var stop = new CancellationTokenSource();
        Task trickle = TrickleAsync(client, [1], stop.Token);
        Assert.InRange(await EndAsync(client), TimeSpan.Zero, Patience);
        await stop.CancelAsync();
        await trickle;
        await KeptAsync();
    }

    /// <summary>A rate over the whole body would let this one hold its upload for hours: it began fast.</summary>
    [Fact]
    public async Task F19_body_that_stops_should_be_abandoned_and_the_old_object_stay()
    {
        await LimitAsync(new S3Limits { BodyIdle = Short });
        byte[] head = Encoding.Latin1.GetBytes((Put with { Length = 512 << 20 }).Head);
        using TcpClient client = await SendAsync([.. head, .. new byte[1 << 20]]);
        RawAnswer answer = await AnswerAsync(client);
        Assert.Equal((400, "RequestTimeout"), (answer.Status, answer.Code));
        await KeptAsync();

        // Strangers fill no log.
        Assert.InRange(await EndAsync(client), TimeSpan.Zero, Patience);
        Assert.Empty(Door.Complaints);
    }

    [Fact]
    public async Task Tls_failure_in_a_body_should_end_the_connection_and_log_no_error()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(Door.Https.Host, Door.Https.Port);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = Door.Trust });
        int before = Door.Store.Bodies;
        await tls.WriteAsync(Encoding.Latin1.GetBytes((Put with { Length = 2 << 20 }).Head));
        await Waiting.UntilAsync(() => Door.Store.Bodies > before, "the upload has begun");

        // A record of 32 bytes of application data that cannot be decrypted.
        await client.GetStream().WriteAsync((byte[])[23, 3, 3, 0, 32, .. new byte[32]]);
        await EndAsync(client);

        await KeptAsync();
        Assert.Empty(Door.Complaints);
    }

    [Fact]
    public async Task F19_client_that_dies_in_its_body_should_leave_the_old_object()
    {
        int before = Door.Store.Bodies;
        for (int i = 0; i < 8; i++)
        {
            using TcpClient client = await SendAsync([.. Encoding.Latin1.GetBytes((Put with { Length = 2 << 20 }).Head), .. new byte[1000]]);
            await Waiting.UntilAsync(() => Door.Store.Bodies == before + i + 1, "the upload has begun");
            client.LingerState = new LingerOption(true, 0);
        }

        await KeptAsync();
    }

    [Fact]
    public async Task S17_http2_rapid_reset_should_end_the_connection()
    {
        const int resets = 100_000;
        await using RawHttp2 http2 = await RawHttp2.ConnectAsync(Door);
        Task<long> reading = DrainAsync(http2.Stream);
        int sent = 0;
        long started = Stopwatch.GetTimestamp();
        try
        {
            // GET / with :authority a, then RST_STREAM CANCEL at once.
            byte[] headers = [0x82, 0x84, 0x87, 0x41, 0x01, (byte)'a'];
            for (int id = 1; sent < resets; sent++, id += 2)
                await http2.Stream.WriteAsync((byte[])[.. RawHttp2.Frame(1, 5, id, headers), .. RawHttp2.Frame(3, 0, id, [0, 0, 0, 8])]);
        }
        catch (IOException)
        {
            // Cut off, as it should be.
        }

        await reading.WaitAsync(Patience);
        Assert.InRange(sent, 1, resets - 1);
        Assert.InRange(Stopwatch.GetElapsedTime(started), TimeSpan.Zero, Patience);
        await KeptAsync();
    }

    private static async Task<long> DrainAsync(Stream stream)
    {
        byte[] buffer = new byte[16 << 10];
        long total = 0;
        try
        {
            while (await stream.ReadAsync(buffer) is > 0 and int count)
                total += count;
        }
        catch (IOException)
        {
            // The other side has reset it.
        }

        return total;
    }

    private static bool IsEnded(TcpClient client) => client.Client.Poll(0, SelectMode.SelectRead) && client.Available == 0;

    private static bool TrySend(TcpClient client)
    {
        try
        {
            return client.Client.Send([0]) == 1;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // The time until the other side ends the connection.
    private static async Task<TimeSpan> EndAsync(TcpClient client)
    {
        long started = Stopwatch.GetTimestamp();
        await DrainAsync(client.GetStream()).WaitAsync(Patience);
        return Stopwatch.GetElapsedTime(started);
    }

    private static async Task TrickleAsync(TcpClient client, byte[] bytes, CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested)
            {
                await client.GetStream().WriteAsync(bytes, stop);
                await Task.Delay(Short / 4, stop);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            // Cut off, or told to stop.
        }
    }

    // From now on, the test talks to a server with these limits and the same objects.
    private async Task LimitAsync(S3Limits limits) => _doors.Push(await WireDoor.StartAsync(limits, beside: Door));

    private async Task<TcpClient> SendAsync(byte[] bytes, WireDoor? door = null)
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync((door ?? Door).Plain);
        await client.GetStream().WriteAsync(bytes);
        return client;
    }

    private static async Task<RawAnswer> AnswerAsync(TcpClient client)
    {
        using var limit = new CancellationTokenSource(Patience);
        return await RawHttp.ReadAsync(client.GetStream(), isHead: false, limit.Token);
    }

    private async Task KeptAsync()
    {
        // Connections that were just ended may still count.
        RawAnswer? answer = null;
        for (int i = 0; i < 50 && answer is not { Status: 200 }; i++)
        {
            if (i > 0)
                await Task.Delay(Short / 10);
            answer = await Door.Call("GET", "/bucket/key").SendAsync();
        }

        Assert.Equal((200, "old"), (answer!.Status, answer.Body));
    }
}
