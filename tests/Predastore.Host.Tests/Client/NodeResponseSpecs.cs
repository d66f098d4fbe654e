using Microsoft.AspNetCore.Http;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;

namespace Predastore.Host.Tests.Client;

public sealed class NodeResponseSpecs : IDisposable
{
    private readonly CommandRunner _runner = new()
    {
        Environment = { ["AWS_ACCESS_KEY_ID"] = "ann", ["AWS_SECRET_ACCESS_KEY"] = "secret" },
    };

    public void Dispose() => _runner.Dispose();

    [Theory]
    [InlineData("status", "AccessDenied", "the access key ann")]
    [InlineData("admin user list", "AccessDenied", "the access key ann")]
    [InlineData("admin trace", "RequestTimeTooSkewed", "the clocks")]
    [InlineData("bucket list", "AccessDenied", "cannot list buckets")]
    public async Task Forbidden_should_say_access_denied_and_keep_its_exit_code(string line, string code, string expected)
    {
        await using SmallServer node = await StartAsync(_ => (403, $"<Error><Code>{code}</Code></Error>"));

        Assert.StartsWith($"s3d: access denied: {expected}", await _runner.FailAsync(ExitCode.Unreachable, line.Split(' ')));
    }

    [Fact]
    public async Task Bucket_command_should_wait_for_a_starting_node_only_on_request()
    {
        int requests = 0;
        await using SmallServer node = await StartAsync(_ => (++requests <= 2 ? 503 : 200, ""));

        Assert.Contains("503", await _runner.FailAsync(ExitCode.Unreachable, "bucket", "create", "photos"));
        Assert.Equal(0, await _runner.RunAsync("bucket", "create", "photos", "--wait", "1m"));
    }

    [Fact]
    public async Task Trace_should_refuse_a_node_that_ignores_its_filter()
    {
        // A WatchAnswer that has only nodes = [1].
        await using SmallServer node = await StartAsync(_ => (200, "\u0018\u0001"));

        Assert.Contains("too old", await _runner.FailAsync(ExitCode.Refused, "admin", "trace", "--denied", "--for", "1ms"));
    }

    [Fact]
    public async Task Bucket_usage_should_read_every_page()
    {
        const string Version = "<Version><Key>a%20b/c</Key><Size>2</Size></Version>", More =
            "<IsTruncated>true</IsTruncated><NextKeyMarker>a%20b/c</NextKeyMarker><NextVersionIdMarker>7</NextVersionIdMarker>";
        await using SmallServer node = await StartAsync(query => (200, $"<ListVersionsResult>{Version}"
            + $"{(query["key-marker"] == "a b/c" && query["version-id-marker"] == "7" ? "" : More)}</ListVersionsResult>"));

        Assert.Equal(0, await _runner.RunAsync("bucket", "usage", "photos"));

        Assert.Matches(@"a b/\W+0\W+0 B\W+2\W+4 B", _runner.Out.ToString());
    }

    private async Task<SmallServer> StartAsync(Func<IQueryCollection, (int Status, string Body)> respond)
    {
        SmallServer node = await SmallServer.StartAsync((http, _) =>
        {
            (http.Response.StatusCode, string body) = respond(http.Request.Query);
            return http.Response.WriteAsync(body);
        });
        _runner.Environment["AWS_ENDPOINT_URL"] = node.Url;
        return node;
    }
}
