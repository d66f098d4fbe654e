using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>Three real processes: they come up, work, survive a kill and stop in order.</summary>
[Trait("Tier", "Quick")]
public sealed class ClusterLifeSpecs(ITestOutputHelper output) : ClusterSpecs(output)
{
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Cluster_should_serve_over_a_kill_take_the_node_back_and_stop_in_order() => Cluster.RunAsync(async () =>
    {
        byte[] content = Noise.Next(3 << 20);
        AmazonS3Client s3 = Cluster.Client(1);
        await s3.PutBucketAsync("life");
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = "life", Key = "a/b", InputStream = new MemoryStream(content) });
        foreach (int node in Cluster.Nodes)
            Assert.Equal(content, await Cluster.Client(node).BytesAsync("life", "a/b"));

        await Cluster.KillAsync(3);
        Assert.False(Cluster.IsRunning(3));
        Assert.Equal(content, await s3.BytesAsync("life", "a/b"));
        await Wait.UntilAsync(() => s3.TryPutAsync("life", "c"), FailoverTimeout, "a PUT with one node dead");

        await Cluster.StartAllAsync();
        Assert.Equal(content, await Cluster.Client(3).BytesAsync("life", "a/b"));

        await Cluster.StopAsync([.. Cluster.Nodes]);
    });
}
