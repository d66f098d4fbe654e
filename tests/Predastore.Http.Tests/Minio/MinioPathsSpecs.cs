using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

/// <summary>MinIO's health checks and admin calls beside a bucket with the name <c>minio</c>.</summary>
public sealed class MinioPathsSpecs : DoorSpecs
{
    [Theory]
    [InlineData("live")]
    [InlineData("ready")]
    [InlineData("cluster")]
    [InlineData("cluster/read")]
    public async Task Unsigned_probe_should_get_the_health_and_a_signed_request_the_object(string check)
    {
        S3Call get = _door.Call("GET", $"/minio/health/{check}");
        Assert.Equal(200, (await get.SendAsync()).Status);
        await _s3.PutBucketAsync("minio");
        Assert.Equal("NoSuchKey", (await get.SendAsync()).Code);
        Assert.Equal(200, (await (get with { Method = "PUT", Body = "mine"u8.ToArray() }).SendAsync()).Status);

        RawAnswer probe = await (get with { Key = null }).SendAsync();
        Assert.Equal((200, ""), (probe.Status, probe.Body));
        Assert.Equal(200, (await (get with { Key = null, Method = "HEAD" }).SendAsync()).Status);
        Assert.Equal("mine", (await get.SendAsync()).Body);
        Assert.Equal("mine", (await (get with { Proof = Proof.Query }).SendAsync()).Body);
    }

    [Theory]
    [InlineData("/", 503)]
    [InlineData("/minio/health/live", 200)]
    [InlineData("/minio/health/cluster", 503)]
    public async Task Options_without_an_origin_should_be_a_probe(string path, int statusIfUnready)
    {
        S3Call probe = _door.Call("OPTIONS", path) with { Key = null };
        Assert.Equal(200, (await probe.SendAsync()).Status);
        Assert.Equal(403, (await (probe with { Unsigned = [("Origin", "http://app.test")] }).SendAsync()).Status);
        Assert.Equal(400, (await (_door.Call("OPTIONS", "/minio/other") with { Key = null }).SendAsync()).Status);

        _door.NotReady = 1;
        Assert.Equal(statusIfUnready, (await probe.SendAsync()).Status);
    }

    [Fact]
    public async Task Admin_call_during_an_election_should_not_be_taken_for_a_request_to_a_missing_bucket()
    {
        S3Call call = _door.Call("GET", "/minio/admin/v3/list-canned-policies");
        _door.NotReady = 1;
        Assert.Equal(200, (await call.SendAsync()).Status);

        _door.Store.Bend = (_, _) =>
        {
            _door.Store.Bend = (_, _) => { };
            throw new StoreException(StoreFailure.Unavailable, "no leader is known");
        };
        Assert.Equal(503, (await call.SendAsync()).Status);
    }

    [Theory]
    [InlineData("health/live")]
    [InlineData("admin/v3/info")]
    public async Task Presigned_request_should_always_mean_an_object(string key)
        => Assert.Equal(
            "NoSuchBucket", (await (_door.Call("GET", $"/minio/{key}") with { Proof = Proof.Query }).SendAsync()).Code);
}
