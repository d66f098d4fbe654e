using System.Text;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Server;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>What a proxy responds to CONNECT, and what it forwards.</summary>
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

    [Fact]
    public void Head_should_get_a_length_only_if_nothing_can_follow_it() => Fuzz(
        Inputs("PUT /b HTTP/1.0\r\nHost: a\r\n\r\n",
            ["\r\n", "\n", " ", "\r\nContent-Length: 1", "\r\nTransfer-Encoding: chunked", "\r\nConnection: Keep-Alive"]),
        head => head.Length,
        head =>
        {
            byte[] bytes = Encoding.Latin1.GetBytes(head);
            if (Http10Head.Classify(bytes) != HeadKind.WithoutBody)
                throw S3Error.InvalidArgument.Because("passed through");
            Assert.Matches(@"\A(PUT|POST)( .*)? HTTP/1\.0\r\n(.+\r\n)*\r\n\z", head);
            Assert.DoesNotMatch(@"(?i)\n(content-length|transfer-encoding|connection:.*keep-alive)", head);
            for (int length = 0; length < bytes.Length; length++)
                Assert.True(Http10Head.Classify(bytes.AsSpan(0, length)) == HeadKind.Incomplete);
        });
}
