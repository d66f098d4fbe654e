using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Predastore.Http.Server;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

/// <summary>Requests as proxies pass them on: in HTTP/1.0, or without a header that the client signed.</summary>
public sealed class ProxiedRequestSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    private const string Kept = $"/{DoorFixture.Bucket}/{DoorFixture.Key}", Other = $"/{DoorFixture.Bucket}/other";

    [Fact]
    public async Task Http10_request_without_a_body_should_need_no_length()
    {
        S3Call copy = Http10("PUT", Other) with { Headers = [("x-amz-copy-source", Kept)] };
        foreach (S3Call call in (S3Call[])[Http10("PUT", "/more"), Http10("POST", Other) with { Query = ["uploads"] }, copy])
            Assert.Equal(200, (await call.SendAsync()).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Http10_request_should_work_over_tls_and_end_its_connection(bool usesDefaultEngine)
    {
        await using WireDoor door = await WireDoor.StartAsync(
            change: options => options with { TlsEngine = usesDefaultEngine ? TlsEngines.Default : TlsEngine.SslStream });
        using var client = new TcpClient(door.Https.Host, door.Https.Port);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = door.Trust });
        foreach (byte[] piece in Encoding.Latin1.GetBytes(Http10("PUT", "/secure", "Accept: */*").Head).Chunk(3))
            await tls.WriteAsync(piece);

        using var reader = new StreamReader(tls);
        Assert.StartsWith("HTTP/1.1 200", await reader.ReadToEndAsync().WaitAsync(WaitLimit.Seconds(30)));
    }

    [Theory]
    [InlineData("Connection: close", "", 411)]
    [InlineData("Connection: close", "a body", 400)]
    [InlineData("Connection: TE, Keep-Alive", "", 400)]
    [InlineData("Transfer-Encoding: chunked", "1\r\nx\r\n0\r\n\r\n", 400)]
    public async Task Http10_upload_without_a_length_should_change_nothing(string header, string body, int status)
    {
        S3Call call = Http10("PUT", Kept, header) with { Proof = Proof.Query, Body = Encoding.ASCII.GetBytes(body) };

        RawAnswer answer = await call.SendAsync();

        Assert.Equal((status, "close"), (answer.Status, answer.Headers["Connection"]));
        await fixture.AssertKeptAsync();
    }

    [Fact]
    public async Task Reader_should_wait_for_all_headers_and_hide_every_later_byte()
    {
        const string Head = "POST /bucket/key?uploads HTTP/1.0\r\nHost: a\r\n";
        var pipe = new Pipe(new PipeOptions(minimumSegmentSize: 16));
        var reader = new Http10Reader(new Duplex(pipe.Reader, pipe.Writer));
        foreach (char one in Head)
        {
            ReadResult partial = await SendAsync($"{one}");
            Assert.Equal(1, partial.Buffer.Length);
            reader.AdvanceTo(partial.Buffer.Start, partial.Buffer.End);
        }

        ReadOnlySequence<byte> whole = (await SendAsync("\r\n")).Buffer;
        Assert.Equal($"{Head}Content-Length: 0\r\n\r\n", Encoding.ASCII.GetString(whole));
        reader.AdvanceTo(whole.End);
        Assert.True(await SendAsync("GET / HTTP/1.1\r\n\r\n") is { Buffer.IsEmpty: true, IsCompleted: true });

        async Task<ReadResult> SendAsync(string text)
        {
            await pipe.Writer.WriteAsync(Encoding.ASCII.GetBytes(text));
            return await reader.ReadAsync();
        }
    }

    [Theory]
    [InlineData("GET", Kept, "content-length", "0", 200)]
    [InlineData("HEAD", Kept, "content-length", "0", 200)]
    [InlineData("DELETE", Other, "content-length", "0", 204)]
    [InlineData("PUT", Other, "transfer-encoding", "chunked", 200)]
    [InlineData("GET", Kept, "content-length", "5", 403)]
    [InlineData("GET", Kept, "range", "bytes=0-1", 403)]
    public async Task Signed_header_should_be_optional_only_if_it_means_nothing(
        string method, string path, string name, string value, int status)
    {
        S3Call call = fixture.Door.Call(method, path) with
        {
            Headers = [(name, value)],
            BendHead = head => head.Replace($"{name}: {value}\r\n", ""),
        };
        Assert.Equal(status, (await call.SendAsync()).Status);
    }

    [Fact]
    public async Task Signed_length_of_zero_should_admit_no_body_over_http2()
    {
        S3Call call = fixture.Door.Call("PUT", Kept, [1]) with
        {
            Host = fixture.Door.Https.Authority,
            Payload = "UNSIGNED-PAYLOAD",
            Headers = [("content-length", "0")],
        };
        await using RawHttp2 connection = await RawHttp2.ConnectAsync(fixture.Door);

        Assert.Equal(403, await connection.SendAsync(call, declared: null));
        await fixture.AssertKeptAsync();
    }

    [Theory]
    [InlineData("Keep-Alive")]
    [InlineData("keep-alive")]
    [InlineData("Close")]
    public async Task Signed_connection_header_should_keep_its_spelling(string value)
    {
        S3Call call = fixture.Door.Call("GET", Kept) with
        {
            Headers = [("connection", value)],
            BendHead = head => head.Replace("Connection: close\r\n", ""),
        };
        Assert.Equal(200, (await call.SendAsync()).Status);
    }

    private S3Call Http10(string method, string path, string header = "Connection: close") => fixture.Door.Call(method, path) with
    {
        Length = -1,
        BendHead = head => head.Replace("HTTP/1.1", "HTTP/1.0").Replace("Connection: close", header),
    };

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
