using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>The leader is stopped for 400 of every 500 ms, which is too short for an election.</summary>
[Collection(Paired.Second)]
public sealed class SlowLeaderSpecs(ITestOutputHelper output)
{
    private const string Hocon = "predastore.slow { warm-up = 1s, recover-after = 3s }";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public Task Slow_leader_should_be_reported_and_replaced_and_later_used_again()
        => ServerHosts.RunAsync(ClusterShape.Three with { Hocon = Hocon }, output, async cluster =>
        {
            int slow = (int)(await cluster.StatusAsync()).Raft.Leader!, gateway = (slow % 3) + 1;
            AmazonS3Client[] clients = [cluster.Client(gateway)];
            var objects = new ObjectSet(20, 64 << 10);
            await clients[0].PutBucketAsync(ObjectSet.Bucket);
            await objects.PutAllAsync(clients);
            await using (var load = new Foreground(clients, objects, 1, TimeSpan.FromMilliseconds(20)))
            {
                await StallDuringAsync(cluster[slow], async () =>
                {
                    await AwaitOtherLeaderAsync(isReported: true);
                    await objects.PutAllAsync(clients);
                });
                await AwaitOtherLeaderAsync(isReported: false);
                Assert.Empty(load.Failures);
            }

            // What was written around the slow node must survive the loss of another one.
            await cluster.KillAsync(gateway);
            await objects.ReadAllAsync([cluster.Client(slow)]);

            Task AwaitOtherLeaderAsync(bool isReported) => cluster.StatusAsync(
                gateway, now => now.Raft.Leader is { } id && id != slow && now.Warns($"Node {slow} is slow") == isReported,
                Limit);
        });

    private static async Task StallDuringAsync(S3dProcess node, Func<Task> work)
    {
        Task working = work();
        while (!working.IsCompleted)
        {
            node.Freeze();
            await Task.Delay(400);
            node.Thaw();
            await Task.Delay(100);
        }

        await working;
    }
}
