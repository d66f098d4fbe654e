using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Scenarios;

/// <summary>Three servers lose their leader under load. The others go on, and no acknowledged write is lost.</summary>
[Trait("Tier", "Gate")]
public sealed class LeaderLossSpecs(ITestOutputHelper output)
{
    private const int Writes = 20;

    [Fact]
    public Task Nodes_of_a_cluster_file_should_lose_nothing_with_a_killed_leader() => LoseLeaderAsync(
        ClusterShape.ThreeOfFile, (cluster, leader) => cluster.KillAsync(leader), (cluster, leader) => cluster.StartNode(leader));

    [Fact]
    public Task Frozen_leader_should_stop_nobody_and_return_nothing_stale() => LoseLeaderAsync(
        ClusterShape.Three,
        (cluster, leader) =>
        {
            cluster[leader].Freeze();
            return Task.CompletedTask;
        },
        (cluster, leader) => cluster[leader].Thaw());

    private Task LoseLeaderAsync(ClusterShape shape, Func<ServerHosts, int, Task> lose, Action<ServerHosts, int> bringBack)
        => ServerHosts.RunAsync(shape, output, async cluster =>
        {
            await cluster.Client(1).PutBucketAsync(Workload.Bucket);
            var load = LedgerLoad.Of(cluster, output);
            await load.WriteAsync(Writes, cluster.Nodes.Select(cluster.OnceClient));

            // A request to the frozen node would wait for its thaw.
            int leader = await cluster.LeaderAsync();
            load.Use(cluster.Nodes.Where(node => node != leader).Select(cluster.OnceClient));
            await load.DuringAsync(async () =>
            {
                await load.AckedAsync(1);
                await lose(cluster, leader);
                await load.AckedAsync(Writes);
            });
            await load.CheckAsync($"without node {leader}");

            // It is asked before it is ready: its response may be late or an error, but never old.
            bringBack(cluster, leader);
            load.Use(cluster.OnceClient(leader));
            await load.CheckAsync($"at node {leader}");
            await cluster.WaitReadyAsync();
        });
}
