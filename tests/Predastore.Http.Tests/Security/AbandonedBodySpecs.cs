using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Http.Tests.Security;

/// <summary>No byte of a request body is ever read as a request, however the client or the server gives up on it.</summary>
public sealed class AbandonedBodySpecs : IAsyncLifetime
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    private WireDoor _door = null!;

    public static TheoryData<string, TlsEngine, string> Uploads
    {
        get
        {
            TheoryData<string, TlsEngine, string> all = [];
            TlsEngine[] engines = [.. new[] { TlsEngine.SslStream, TlsEngines.Parse("auto")!.Value }.Distinct()];
            foreach (string framing in new[] { "HTTP/1.1", "HTTP/1.0", "chunked" })
            {
                all.Add("plain", engines[0], framing);
                foreach (TlsEngine engine in engines)
                {
                    all.Add("https", engine, framing);
                    all.Add("console", engine, framing);
                }
            }

            return all;
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _door.DisposeAsync();

    [Theory]
    [MemberData(nameof(Uploads))]
    public async Task Upload_whose_client_has_gone_should_be_the_last_request(string listener, TlsEngine engine, string framing)
    {
        await StartAsync(engine);
        _door.Store.BeforeBody = cancel => Task.Delay(Patience, cancel);
        S3Call put = _door.Call("PUT", "/bucket/upload") with { Payload = "UNSIGNED-PAYLOAD", Length = 5 << 20 };
        S3Call chunked = put with { Length = -1, Unsigned = [("Transfer-Encoding", "chunked")] };
        string head = KeepAlive(framing == "chunked" ? chunked : put);
        if (framing == "HTTP/1.0")
            head = head.Replace("HTTP/1.1", framing, StringComparison.Ordinal);
        int bodies = _door.Store.Bodies;
        using var client = new TcpClient();
        await using Stream stream = await ConnectAsync(client, listener);

        string body = (framing == "chunked" ? "500000\r\n" : "") + _door.Call("DELETE", "/bucket/other").Head;
        await stream.WriteAsync(Encoding.Latin1.GetBytes(head + body));
        await Waiting.UntilAsync(() => _door.Store.Bodies > bodies, "the upload has begun");
        client.Client.Shutdown(SocketShutdown.Send);

        await AssertNothingElseRanAsync();
    }

    // The server may see the end of the connection before, during or after the refusal.
    [Fact]
    public async Task Refused_upload_whose_client_has_gone_should_be_the_last_request()
    {
        await StartAsync(TlsEngine.SslStream);
        string head = KeepAlive(_door.Call("PUT", "/bucket/upload") with { Key = WireDoor.Other, Length = 5 << 20 });
        for (int attempt = 0; attempt < 20; attempt++)
        {
            using var client = new TcpClient();
            await using Stream stream = await ConnectAsync(client, "plain");
            await stream.WriteAsync(Encoding.Latin1.GetBytes(head + _door.Call("DELETE", "/bucket/other").Head));
            client.Client.Shutdown(SocketShutdown.Send);
        }

        Assert.Equal(200, (await _door.Call("HEAD", "/bucket").SendAsync()).Status);
        await AssertNothingElseRanAsync();
    }

    [Theory]
    [InlineData("plain", "PUT /bucket/key", "Expect: 100-continue\r\nContent-Length: 100\r\n\r\n")]
    [InlineData("plain", "POST /_/health/live", "Expect: 100-continue\r\nContent-Length: 100\r\n\r\n")]
    [InlineData("plain", "PUT /minio/admin/v3/add-user", "Expect: 100-continue\r\nContent-Length: 100\r\n\r\n")]
    [InlineData("console", "POST /", "Expect: 100-continue\r\nContent-Length: 100\r\n\r\n")]
    [InlineData("console", "POST /", "Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")]
    public async Task Response_should_end_the_connection_if_the_end_of_the_request_is_uncertain(
        string listener, string target, string rest)
    {
        await StartAsync(TlsEngine.SslStream);
        using var client = new TcpClient();
        await using Stream stream = await ConnectAsync(client, listener);

        await stream.WriteAsync(Encoding.Latin1.GetBytes($"{target} HTTP/1.1\r\nHost: 127.0.0.1\r\n{rest}"));

        RawAnswer response = await RawHttp.ReadAsync(stream, isHead: false, default).WaitAsync(Patience);
        Assert.Equal("close", response.Headers.GetValueOrDefault("Connection"));
    }

    [Fact]
    public async Task Upload_should_keep_its_connection_unless_it_has_no_length()
    {
        await StartAsync(TlsEngine.SslStream);
        using var client = new TcpClient();
        await using Stream stream = await ConnectAsync(client, "plain");
        S3Call put = _door.Call("PUT", "/bucket/key", "body"u8.ToArray()) with { Unsigned = [("Expect", "100-continue")] };

        Assert.Equal((200, "keep-alive"), await SendAsync(put));
        Assert.Equal((411, "close"), await SendAsync(put with { Unsigned = [], Length = -1 }));

        async Task<(int, string)> SendAsync(S3Call call)
        {
            await stream.WriteAsync(Encoding.Latin1.GetBytes(KeepAlive(call) + "body"));
            RawAnswer response = await RawHttp.ReadAsync(stream, isHead: false, default).WaitAsync(Patience);
            return (response.Status, response.Headers.GetValueOrDefault("Connection", "keep-alive"));
        }
    }

    private static string KeepAlive(S3Call call)
        => call.Head.Replace("Connection: close", "Connection: keep-alive", StringComparison.Ordinal);

    private async Task StartAsync(TlsEngine engine)
    {
        _door = await WireDoor.StartAsync(change: options => options with { TlsEngine = engine });
        Assert.Equal(200, (await _door.Call("PUT", "/bucket").SendAsync()).Status);
        Assert.Equal(200, (await _door.Call("PUT", "/bucket/other", [1]).SendAsync()).Status);
    }

    private async Task<Stream> ConnectAsync(TcpClient client, string listener)
    {
        int port = listener switch { "plain" => _door.Plain.Port, "https" => _door.Https.Port, _ => _door.Console.Port };
        await client.ConnectAsync(IPAddress.Loopback, port);
        if (listener == "plain")
            return client.GetStream();
        var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = _door.Trust });
        return tls;
    }

    private async Task AssertNothingElseRanAsync()
    {
        using var limit = new CancellationTokenSource(Patience);
        Assert.Equal(0, await _door.CloseAsync(limit.Token));
        await using WireDoor next = await WireDoor.StartAsync(beside: _door);
        Assert.Equal(200, (await next.Call("GET", "/bucket/other").SendAsync()).Status);
        Assert.Empty(_door.Complaints);
    }
}
