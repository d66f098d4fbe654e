using Microsoft.Extensions.Time.Testing;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Server;

[Trait("Tier", "Full")]
public sealed class RefusalLogSpecs
{
    [Theory]
    [InlineData("GET /größe?X-Amz-Signature=secret HTTP/1.1\r\nHost: a\r\n\r\n", "percent-encoded")]
    [InlineData("GET /a'secret' b HTTP/1.1\r\nHost: a\r\n\r\n", "percent-encoded")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nAuthorization : secret\r\n\r\n", "Invalid request header")]
    [InlineData("PUT /b HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", "proxy_http_version")]
    [InlineData("PUT /b HTTP/1.0\r\nHost: a\r\n", "timed out")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "HTTP/2 needs TLS")]
    public async Task Refusal_should_be_logged_with_client_and_reason_but_no_secret(string request, string reason)
    {
        await using WireDoor door = await WireDoor.StartAsync(new S3Limits { Headers = TimeSpan.FromSeconds(1) });

        await RawHttp.SendAsync(door.Plain, request, []);

        await AssertLoggedAsync(door, reason);
    }

    [Fact]
    public async Task Refused_http2_stream_should_be_logged()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        await using RawHttp2 connection = await RawHttp2.ConnectAsync(door);

        Assert.Equal(0, await connection.SendAsync(door.Call("GET", "secret"), declared: null));

        await AssertLoggedAsync(door, ":path is invalid");
    }

    [Fact]
    public async Task Refusals_beyond_the_rate_limit_should_only_be_counted()
    {
        var time = new FakeTimeProvider();
        await using WireDoor door = await WireDoor.StartAsync(time: time);
        for (int i = 0; i < RefusalLog.LinesPerMinuteMax + 7; i++)
            await RawHttp.SendAsync(door.Plain, "GET / HTTP/1.1\r\n\r\n", []);
        Assert.Equal(RefusalLog.LinesPerMinuteMax, LinesOf(door).Length);

        time.Advance(TimeSpan.FromMinutes(1));
        await RawHttp.SendAsync(door.Plain, "GET / HTTP/1.1\r\n\r\n", []);

        Assert.EndsWith("rate limit: 7", LinesOf(door)[^2]);
        Assert.Contains("missing Host header", LinesOf(door)[^1]);
    }

    private static string[] LinesOf(WireDoor door) => [.. door.Complaints.Where(line => line.Contains(nameof(RefusalLog)))];

    private static async Task AssertLoggedAsync(WireDoor door, string reason)
    {
        await Waiting.UntilAsync(() => LinesOf(door).Length > 0, "the refusal is logged");
        Assert.Matches($@"from 127\.0\.0\.1:\d+: .*{reason}", LinesOf(door)[0]);
        Assert.DoesNotContain("secret", string.Concat(door.Complaints));
    }
}
