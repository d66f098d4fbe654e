using System.Net;
using Predastore.Http.Outbound;

namespace Predastore.Http.Tests.Outbound;

public sealed class EnvironmentProxySpecs
{
    [Theory]
    [InlineData("", "localhost:8080", true)]
    [InlineData("", "app.localhost", true)]
    [InlineData("", "127.3.2.1", true)]
    [InlineData("", "[::1]", true)]
    [InlineData("", "hooks.corp.test", false)]
    [InlineData("a.test,*", "hooks.corp.test", true)]
    [InlineData("a.test, CORP.test", "hooks.corp.test.", true)]
    [InlineData("corp.test", "corp.test", true)]
    [InlineData("corp.test", "notcorp.test", false)]
    [InlineData("*.corp.test", "a.b.corp.test", true)]
    [InlineData(".corp.test", "hooks.corp.test", true)]
    [InlineData("corp.test:80", "hooks.corp.test", true)]
    [InlineData("corp.test:8080", "hooks.corp.test", false)]
    [InlineData("bücher.test", "a.xn--bcher-kva.test", true)]
    [InlineData("192.0.2.0/24", "192.0.2.7", true)]
    [InlineData("192.0.2.1/24", "192.0.2.7", true)]
    [InlineData("192.0.2.0/24", "198.51.100.7", false)]
    [InlineData("192.0.2.7:81", "192.0.2.7:81", true)]
    [InlineData("192.0.2.7:81", "192.0.2.7", false)]
    [InlineData("2001:db8::1", "[2001:db8:0::1]:81", true)]
    [InlineData("2001:db8::/32", "[2001:db8::9]", true)]
    [InlineData(".,:,/,[", "hooks.corp.test", false)]
    public void Exception_should_be_read_as_go_reads_it(string noProxy, string host, bool isDirect)
    {
        var proxy = new EnvironmentProxy(new Everything(), noProxy);
        var url = new Uri($"http://{host}/events");

        Assert.Equal(isDirect, proxy.IsBypassed(url));
        Assert.Equal(isDirect ? "" : " through the proxy proxy.test:3128, which NO_PROXY can exclude", proxy.NoteFor(url));
    }

    [Fact]
    public void Handler_should_use_these_rules()
    {
        using SocketsHttpHandler handler = HttpHandlers.Create(new OutboundOptions { Proxy = ProxyUse.Environment });

        Assert.Same(EnvironmentProxy.OfProcess, handler.Proxy);
    }

    private sealed class Everything : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri GetProxy(Uri destination) => new("http://user:password@proxy.test:3128");

        public bool IsBypassed(Uri host) => false;
    }
}
