using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Protocol;

/// <summary>A header that changes the meaning of a request is honoured or refused.</summary>
public sealed class RequestHeadersSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    private const string Past = "Sat, 01 Jan 2000 00:00:00 GMT";

    [Theory]
    [InlineData("GET", "", "X-Minio-Extract", "true")]
    [InlineData("PUT", "", "X-Minio-Source-Mtime", "2020-01-01T00:00:00Z")]
    [InlineData("PUT", "", "x-minio-source-etag", "e")]
    [InlineData("PUT", "", "x-minio-source-replication-request", "true")]
    [InlineData("PUT", "", "x-minio-force-delete", "true")]
    [InlineData("PUT", "", "x-minio-force-create", "true")]
    [InlineData("PUT", "", "x-minio-of-next-year", "false")]
    [InlineData("PUT", "", "x-amz-meta-snowball-auto-extract", "True")]
    [InlineData("PUT", "", "x-amz-rename-source", "private/other")]
    [InlineData("PUT", "", "x-amz-if-match-size", "1")]
    [InlineData("PUT", "", "Content-Range", "bytes 2-4/14")]
    [InlineData("PUT", "", "If-Unmodified-Since", Past)]
    [InlineData("POST", "uploads", "x-amz-write-offset-bytes", "14")]
    [InlineData("DELETE", "", "x-minio-source-deletemarker", "true")]
    [InlineData("DELETE", "", "If-None-Match", "*")]
    [InlineData("DELETE", "", "If-Unmodified-Since", Past)]
    [InlineData("DELETE", "tagging", "If-Match", "\"other\"")]
    public async Task Header_that_would_be_ignored_should_be_refused_by_name(
        string method, string query, string name, string value)
    {
        RawAnswer answer = await SendAsync(method, DoorFixture.Key, query, name, value);
        Assert.Equal((501, "NotImplemented"), (answer.Status, answer.Code));
        Assert.Contains(name, answer.Element("Message"), StringComparison.OrdinalIgnoreCase);
        await fixture.AssertKeptAsync();
    }

    [Theory]
    [InlineData("x-minio-extract", "false")]
    [InlineData("x-minio-force-delete", "false")]
    [InlineData("x-minio-source-proxy-request", "false")]
    [InlineData("x-amz-meta-snowball-auto-extract", "false")]
    [InlineData("Content-Range", "bytes 0-2/3")]
    public async Task Header_that_asks_for_nothing_should_be_accepted(string name, string value)
        => Assert.Equal(200, (await SendAsync("PUT", "other", "", name, value)).Status);

    [Theory]
    [InlineData(DoorFixture.Key, "If-None-Match", "*", 412)]
    [InlineData(DoorFixture.Key, "If-Match", "\"other\"", 412)]
    [InlineData("missing", "If-None-Match", "*", 200)]
    public async Task Multipart_upload_should_check_the_conditions_of_its_first_request(
        string key, string name, string value, int status)
        => Assert.Equal(status, (await SendAsync("POST", key, "uploads", name, value)).Status);

    [Fact]
    public async Task Forced_creation_should_accept_the_own_bucket_and_keep_its_objects()
    {
        S3Call create = fixture.Door.Call("PUT", $"/{DoorFixture.Bucket}");
        S3Call forced = create with { Headers = [("x-minio-force-create", "true")] };
        Assert.Equal((409, 200), ((await create.SendAsync()).Status, (await forced.SendAsync()).Status));
        Assert.Equal(409, (await (forced with { Key = WireDoor.Other }).SendAsync()).Status);
        await fixture.AssertKeptAsync();
    }

    private Task<RawAnswer> SendAsync(string method, string key, string query, string name, string value)
        => (fixture.Door.Call(method, $"/{DoorFixture.Bucket}/{key}", method == "PUT" ? [1, 2, 3] : []) with
        {
            Query = query.Length > 0 ? [query] : [],
            Headers = [(name, value)],
        }).SendAsync();
}
