using System.Net;
using System.Net.Sockets;
using Predastore.Http.Outbound;

namespace Predastore.Http.Tests.Outbound;

public sealed class HttpHandlersSpecs
{
    private static readonly OutboundOptions Direct = new() { Proxy = ProxyUse.None };

    [Theory]
    [InlineData(ProxyUse.None, false)]
    [InlineData(ProxyUse.Environment, true)]
    public void Handler_should_follow_no_redirect_and_otherwise_keep_the_platform_defaults(ProxyUse proxy, bool usesProxy)
    {
        using SocketsHttpHandler made = HttpHandlers.Create(new OutboundOptions { Proxy = proxy }), plain = new();
        Assert.Equal((false, usesProxy), (made.AllowAutoRedirect, made.UseProxy));
        Assert.Equal(SettingsOf(plain), SettingsOf(made));

        static object?[] SettingsOf(SocketsHttpHandler one) =>
        [
            one.UseCookies, one.ConnectTimeout, one.PooledConnectionLifetime, one.PooledConnectionIdleTimeout,
            one.MaxConnectionsPerServer, one.ConnectCallback, one.SslOptions.AllowTlsResume,
            one.SslOptions.CertificateChainPolicy, one.SslOptions.RemoteCertificateValidationCallback,
        ];
    }

    [Fact]
    public async Task Refused_address_should_get_no_connection()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var http = new HttpClient(HttpHandlers.Create(Direct with { IsAddressRefused = IPAddress.IsLoopback }));

        var error = await Assert.ThrowsAsync<HttpRequestException>(
            () => http.GetAsync(new Uri($"http://{listener.LocalEndpoint}/")));

        Assert.IsType<OutboundRefusedException>(error.GetBaseException());
        Assert.False(listener.Pending());
    }

    [Fact]
    public void Address_filter_should_not_be_combined_with_a_proxy_that_would_bypass_it()
        => Assert.Throws<ArgumentException>(
            () => HttpHandlers.Create(new OutboundOptions { Proxy = ProxyUse.Environment, IsAddressRefused = _ => true }));
}
