using System.Net;
using Amazon.S3;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>Requests that come while the node has no leader, or is not part of a cluster yet.</summary>
public sealed class ReadinessSpecs
{
    [Fact]
    public async Task Request_should_wait_while_a_leader_is_elected()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        door.NotReady = 5;
        await door.BucketAsync();
    }

    [Fact]
    public async Task Request_should_be_refused_when_the_node_does_not_become_ready()
    {
        await using WireDoor door = await WireDoor.StartAsync(new S3Limits { ReadyWait = TimeSpan.FromMilliseconds(200) });
        AmazonS3Client s3 = door.AsMain();
        door.NotReady = int.MaxValue;
        Assert.Equal(("SlowDown", HttpStatusCode.ServiceUnavailable), await WireDoor.RefusedAsync(() => s3.ListBucketsAsync()));
    }

    [Fact]
    public async Task Request_should_wait_longer_while_the_metadata_is_rebuilt()
    {
        await using WireDoor door = await WireDoor.StartAsync(new S3Limits { ReadyWait = TimeSpan.Zero });
        (door.NotReady, door.IsRebuilding) = (3, true);
        await door.BucketAsync();
    }

    [Fact]
    public async Task Request_should_be_refused_when_a_rebuild_takes_too_long()
    {
        await using WireDoor door = await WireDoor.StartAsync(new S3Limits { RebuildWait = TimeSpan.FromMilliseconds(100) });
        AmazonS3Client s3 = door.AsMain();
        (door.NotReady, door.IsRebuilding) = (int.MaxValue, true);
        AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(() => s3.ListBucketsAsync());
        Assert.Equal(("SlowDown", true), (refusal.ErrorCode, refusal.Message.Contains("rebuilding its metadata")));
    }

    [Fact]
    public async Task Readiness_should_be_told_at_once()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        door.NotReady = 1;
        using HttpResponseMessage first = await door.Http().GetAsync(new Uri("/_/health/ready", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, first.StatusCode);
        using HttpResponseMessage second = await door.Http().GetAsync(new Uri("/_/health/ready", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, second.StatusCode);
    }
}
