using System.Net.Sockets;
using System.Text;
using Amazon.S3;
using Predastore.Http.Tests.Door;
using Predastore.Testing;

namespace Predastore.Http.Tests.Operations;

/// <summary>Expect: 100-continue on a bare socket: what the door says before it reads a body.</summary>
public sealed class ExpectContinueSpecs : DoorSpecs
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(30);

    [Fact]
    public async Task Denied_request_should_be_refused_without_asking_for_its_body()
    {
        string bucket = await _door.BucketAsync();
        string answer = await SendAsync($"/{bucket}/k");
        Assert.StartsWith("HTTP/1.1 403", answer, StringComparison.Ordinal);

        // The client may send the body all the same: this connection must not take it for the next request.
        Assert.Contains("Connection: close", answer, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Empty_upload_should_get_100_Continue_and_keep_its_connection()
    {
        string bucket = await _door.BucketAsync();
        await _door.AsMain().PutBucketAclAsync(new() { BucketName = bucket, ACL = S3CannedACL.PublicReadWrite });
        string answer = await SendAsync($"/{bucket}/k", length: 0);
        Assert.StartsWith("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200", answer, StringComparison.Ordinal);
        Assert.DoesNotContain("Connection: close", answer, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData(123, "HTTP/1.1 100")]
    [InlineData(1 << 30, "HTTP/1.1 403")]
    public async Task Denied_request_of_a_proxy_should_be_asked_only_for_a_small_body(int length, string start)
        => Assert.StartsWith(start, await SendAsync($"/{await _door.BucketAsync()}/key", length, "X-Forwarded-For: ::1\r\n"));

    private async Task<string> SendAsync(string path, int length = 123, string headers = "")
    {
        using var limit = new CancellationTokenSource(Limit);
        using var client = new TcpClient();
        await client.ConnectAsync(_door.Url.Host, _door.Url.Port, limit.Token);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes($"PUT {path} HTTP/1.1\r\nHost: {_door.Url.Authority}\r\n"
                + $"{headers}Content-Length: {length}\r\nExpect: 100-continue\r\n\r\n"),
            limit.Token);
        byte[] buffer = new byte[4096];
        int count = await stream.ReadAsync(buffer, limit.Token);
        return Encoding.ASCII.GetString(buffer, 0, count);
    }
}
