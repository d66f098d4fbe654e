using System.Net;
using System.Text;
using CsCheck;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Server;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

/// <summary>Whose word on the address and the scheme of a client counts.</summary>
public sealed class TrustedProxySpecs
{
    private const string For = "X-Forwarded-For";
    private const string Proto = "X-Forwarded-Proto";

    private static readonly TrustedProxies Proxies = new([IPNetwork.Parse("10.0.0.0/24"), IPNetwork.Parse("fd00::/64")]);

    [Theory]
    [InlineData("192.0.2.1", "10.0.0.7", "https", "192.0.2.1 http")]
    [InlineData("192.0.2.1", "garbled", "garbled", "192.0.2.1 http")]
    [InlineData("10.0.0.1", null, null, "10.0.0.1 http")]
    [InlineData("10.0.0.1", "192.0.2.1", "HTTPS", "192.0.2.1 https")]
    [InlineData("::ffff:10.0.0.1", "192.0.2.1:4711", null, "192.0.2.1 http")]
    [InlineData("fd00::1", "[2001:db8::1]:4711", null, "2001:db8::1 http")]
    [InlineData("10.0.0.1", "10.0.0.7, 192.0.2.1", "https, http", "192.0.2.1 http")]
    [InlineData("10.0.0.1", "garbled|192.0.2.1, 10.0.0.2", "https", "192.0.2.1 https")]
    [InlineData("10.0.0.1", "192.0.2.1, 10.0.0.2", "https, http", "192.0.2.1 http")]
    [InlineData("10.0.0.1", "10.0.0.3, 10.0.0.2", null, "10.0.0.3 http")]
    [InlineData("10.0.0.1", "unknown", null, "400")]
    [InlineData("10.0.0.1", "", null, "400")]
    [InlineData("10.0.0.1", "192.0.2.1,", null, "400")]
    [InlineData("10.0.0.1", "167772161", null, "400")]
    [InlineData("10.0.0.1", "012.0.0.1:80", null, "400")]
    [InlineData("10.0.0.1", "garbled, 10.0.0.2", null, "400")]
    [InlineData("10.0.0.1", "192.0.2.1", "on", "400")]
    public void Client_should_be_the_last_hop_that_is_not_trusted(string peer, string? hops, string? schemes, string seen)
        => Assert.Equal(seen, Seen(peer, hops, schemes));

    [Fact]
    public void What_a_client_sends_itself_should_never_count()
    {
        Gen<string> madeUp = Gen.OneOf(Gen.String[0, 20], Gen.OneOf("10.0.0.7", "https", "[", "::1", ":", "|", ",", " "))
            .Array[0, 5].Select(parts => string.Concat(parts));
        Gen.Select(madeUp, madeUp).Seeded().Sample((hops, schemes) =>
        {
            Assert.Equal("192.0.2.1 http", Seen("192.0.2.1", hops, schemes));
            Assert.Equal("192.0.2.1 http", Seen("10.0.0.1", hops + ", 192.0.2.1", schemes + ", http"));
            Assert.Matches(@"^(400|\S+ http)$", Seen("10.0.0.1", hops, null));
        }, iter: 2000);
    }

    [Theory]
    [InlineData("127.0.0.1/32", 1, "200 403 403 403 400 200")]
    [InlineData("127.0.0.1/32", 2, "200 403 403 403 400 200")]
    [InlineData("127.0.0.2/32", 1, "403 403 403 403 403 403")]
    public async Task Policy_should_see_each_client_of_one_connection(string trusted, int version, string statuses)
    {
        await using WireDoor door = await OpenAsync(trusted, """
            "IpAddress": {"aws:SourceIp": "192.0.2.0/24"}, "Bool": {"aws:SecureTransport": "true"}
            """);
        using HttpClient proxy = door.Client();
        (string?, string?)[] clients =
            [("192.0.2.1", "https"), (null, null), ("203.0.113.9", "https"),
                ("192.0.2.1", "http"), ("unknown", null), ("192.0.2.1", null)];
        var seen = new List<int>();
        foreach ((string? address, string? scheme) in clients)
            seen.Add(await GetAsync(proxy, version, address, scheme));
        Assert.Equal(statuses, string.Join(' ', seen));
    }

    [Fact]
    public async Task Tls_version_of_the_proxy_should_not_pass_for_that_of_the_client()
    {
        await using WireDoor door = await OpenAsync("127.0.0.1/32", """ "NumericGreaterThanEquals": {"s3:TlsVersion": "1.2"} """);
        using HttpClient proxy = door.Client();
        Assert.Equal((403, 200), (await GetAsync(proxy, 1, "192.0.2.1", "http"), await GetAsync(proxy, 1, null, null)));
    }

    [Theory]
    [InlineData("Allow", """ "IpAddress": {"aws:SourceIp": "127.0.0.0/8"} """)]
    [InlineData("Allow", """ "NotIpAddress": {"aws:SourceIp": "203.0.113.0/24"} """)]
    [InlineData("Allow", """ "IpAddressIfExists": {"aws:SourceIp": "127.0.0.0/8"} """)]
    [InlineData("Deny", """ "IpAddress": {"aws:SourceIp": "203.0.113.0/24"} """)]
    [InlineData("Deny", """ "NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"} """)]
    [InlineData("Deny", """ "Bool": {"aws:SecureTransport": "false"} """)]
    [InlineData("Deny", """ "NumericLessThan": {"s3:TlsVersion": "1.2"} """)]
    public async Task Condition_should_fail_closed_behind_an_unlisted_proxy(string effect, string condition)
    {
        await using WireDoor door = await OpenAsync(trusted: null, condition, effect);
        using HttpClient proxy = door.Client();

        Assert.Equal((403, 200), (await GetAsync(proxy, 1, "203.0.113.9", "http"), await GetAsync(proxy, 1, null, null)));
        Assert.Contains(door.News, line => line.Contains("127.0.0.1 has forwarded") && line.Contains("trusted_proxies"));
    }

    [Theory]
    [InlineData(null, "X-Real-IP", "203.0.113.9", 403)]
    [InlineData(null, "Forwarded", "for=203.0.113.9", 403)]
    [InlineData("127.0.0.1/32", "X-Real-IP", "203.0.113.9", 403)]
    [InlineData("127.0.0.1/32", For, "203.0.113.9, 127.0.0.2", 403)]
    [InlineData("127.0.0.1/32", Proto, "https", 403)]
    [InlineData("127.0.0.1/32", For, "127.0.0.2", 200)]
    public async Task Address_should_count_only_if_all_proxies_are_listed(string? trusted, string name, string value, int status)
    {
        await using WireDoor door = await OpenAsync(trusted, """ "IpAddress": {"aws:SourceIp": "127.0.0.0/8"} """);
        S3Call forwarded = door.Call("GET", "/lan/a") with { Key = null, Unsigned = [(name, value)] };

        Assert.Equal(status, (await forwarded.SendAsync()).Status);
    }

    [Fact]
    public async Task Unlisted_proxy_should_not_affect_other_conditions()
    {
        await using WireDoor door = await OpenAsync(trusted: null, """ "Bool": {"aws:SecureTransport": "false"} """, "Deny");
        using HttpClient proxy = door.Client();

        Assert.Equal(200, await GetAsync(proxy, 1, "203.0.113.9", "https"));
    }

    private static async Task<WireDoor> OpenAsync(string? trusted, string condition, string effect = "Allow")
    {
        const string Read = """ "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::lan/*" """;
        WireDoor door = await WireDoor.StartAsync(
            change: options => options with { TrustedProxies = trusted is null ? [] : [IPNetwork.Parse(trusted)] });
        string others = effect == "Deny" ? $$""", {"Effect": "Allow", {{Read}} }""" : "";
        byte[] policy = Encoding.UTF8.GetBytes($$"""
            {"Statement": [{"Effect": "{{effect}}", {{Read}}, "Condition": { {{condition}} } } {{others}}]}
            """);
        foreach (S3Call call in (S3Call[])
            [door.Call("PUT", "/lan"), door.Call("PUT", "/lan/a"), door.Call("PUT", "/lan", policy) with { Query = ["policy"] }])
            Assert.InRange((await call.SendAsync()).Status, 200, 204);
        return door;
    }

    private static async Task<int> GetAsync(HttpClient proxy, int version, string? address, string? scheme)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/lan/a");
        request.Version = version == 1 ? HttpVersion.Version11 : HttpVersion.Version20;
        if (address is not null)
            request.Headers.Add(For, address);
        if (scheme is not null)
            request.Headers.Add(Proto, scheme);
        using HttpResponseMessage answer = await proxy.SendAsync(request);
        return (int)answer.StatusCode;
    }

    // A bar divides the lines of a header.
    private static string Seen(string peer, string? hops, string? schemes)
    {
        var http = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(peer) } };
        http.Request.Scheme = "http";
        http.Request.Headers[For] = hops?.Split('|');
        http.Request.Headers[Proto] = schemes?.Split('|');
        string? seen = null;
        Proxies.Before(served =>
        {
            seen = $"{served.Connection.RemoteIpAddress} {served.Request.Scheme}";
            return Task.CompletedTask;
        })(http).GetAwaiter().GetResult();
        return seen ?? $"{http.Response.StatusCode}";
    }
}
