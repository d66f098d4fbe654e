using System.Net;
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
    public Task Objects_written_without_one_host_should_survive_the_loss_of_another()
        => ServerHosts.RunAsync(Shape, output, async cluster =>
        {
            await cluster.StopAsync(3);
            await WriteAsync(cluster);
            await cluster.StartAllAsync();

            await ReadWithoutSecondAsync(cluster);

            await cluster.StatusAsync(1, status => status.Health == ClusterHealth.Critical);
        });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Shards_should_go_back_to_a_host_that_was_lost_and_replaced()
    {
        // Two copies never crowd a host.
        await ServerHosts.RunAsync(Shape with { S3Settings = "copies_up_to_kib = 0", Hocon = "predastore.maintenance.relocate-after = 5s" }, output, async cluster =>
        {
            await WriteAsync(cluster);
            await cluster.WaitExactAsync(Limit, census => census.HealBacklog == 0);
            await cluster.StopAsync(3);
            await Wait.UntilAsync(async () => (await cluster.CensusAsync()).Crowded == Objects.Count, Limit, "all shards on two hosts");

            Directory.Delete(cluster.Files.NodeFolder(3), recursive: true);
            await cluster.StartAllAsync();
            await cluster.WaitStoppableAsync(2, HttpStatusCode.OK);

            Assert.Equal(0, (await cluster.CensusAsync()).Crowded);
            await ReadWithoutSecondAsync(cluster);
        });
    }

    private static async Task WriteAsync(ServerHosts cluster)
    {
        await cluster.Client().PutBucketAsync(ObjectSet.Bucket);
        await Objects.PutAllAsync([cluster.Client()], atOnce: 1);
    }

    private static async Task ReadWithoutSecondAsync(ServerHosts cluster)
    {
        await cluster.StopAsync(2);
        await Objects.ReadAllAsync([cluster.Client()], atOnce: 1);
    }
}
