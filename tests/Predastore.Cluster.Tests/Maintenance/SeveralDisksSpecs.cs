using System.Net;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Maintenance;

/// <summary>Three hosts with two disks each. Two of them have disks enough for all shards of an object, and must not keep them.</summary>
public sealed class SeveralDisksSpecs(ITestOutputHelper output)
{
    private static readonly ObjectSet Objects = new(12, 20_000);
    private static readonly ClusterShape Shape = ClusterShape.Three with { DisksPerNode = 2 };
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Objects_written_without_one_host_should_survive_the_loss_of_another()
    {
        await using S3Cluster cluster = await S3Cluster.StartAsync(Shape, output);
        await cluster.RunAsync(async () =>
        {
            Assert.Equal(0, await cluster.Process(3).TerminateAsync());
            await WriteAsync(cluster);
            cluster.StartNode(3);
            await cluster.WaitReadyAsync();

            await ReadWithoutSecondAsync(cluster);

            await S3Cluster.WaitUntilAsync(async () => (await cluster.TryStatusAsync())?.Health == ClusterHealth.Critical, Limit, "a cluster that is critical");
        });
    }

    [SkippableFact]
    public async Task Shards_should_go_back_to_a_host_that_was_lost_and_replaced()
    {
        ChaosOptions.RequireLong();
        // Two copies never crowd a host.
        await using S3Cluster cluster = await S3Cluster.StartAsync(
            Shape with { CopiesUpToKib = 0, Hocon = "predastore.maintenance.relocate-after = 5s" }, output);
        await cluster.RunAsync(async () =>
        {
            await WriteAsync(cluster);
            await cluster.WaitExactAsync(Limit, census => census.HealBacklog == 0);
            Assert.Equal(0, await cluster.Process(3).TerminateAsync());
            await S3Cluster.WaitUntilAsync(async () => (await cluster.CensusAsync()).Crowded == Objects.Count, Limit, "all shards on two hosts");

            Directory.Delete(cluster.Files.NodeFolder(3), recursive: true);
            cluster.StartNode(3, "--new-replica", "--new-disk", "3", "--new-disk", "103");
            await cluster.WaitReadyAsync();
            await new Administrator(cluster).AdminAsync("node", "replace", "--node", "3");
            await cluster.WaitStoppableAsync(2, HttpStatusCode.OK);

            Assert.Equal(0, (await cluster.CensusAsync()).Crowded);
            await ReadWithoutSecondAsync(cluster);
        });
    }

    private static async Task WriteAsync(S3Cluster cluster)
    {
        await cluster.Client().PutBucketAsync(ObjectSet.Bucket);
        await Objects.PutAllAsync([cluster.Client()], atOnce: 1);
    }

    private static async Task ReadWithoutSecondAsync(S3Cluster cluster)
    {
        Assert.Equal(0, await cluster.Process(2).TerminateAsync());
        await Objects.ReadAllAsync([cluster.Client()], atOnce: 1);
    }
}
