using Predastore.Http.Protocol;
using Predastore.Http.Remotes;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>What a proxy responds to CONNECT.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Response_of_a_proxy_should_give_its_status_or_be_refused() => Fuzz(
        Inputs("HTTP/1.1 200 Connection established\r\nVia: a\r\n\r\n", ["HTTP/1.0", "HTTP/1.1", " ", "407", "\r\n"]),
        head => head.Length,
        head =>
        {
            int status = ProxyRoute.StatusOf(head) ?? throw S3Error.InvalidArgument.Because("no HTTP");
            Assert.Equal($"{status:000}", head.Substring("HTTP/1.1 ".Length, 3));
        });
}
