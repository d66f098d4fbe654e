using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Hosting;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

[Trait("Tier", "Full")]
public sealed class NewRingSpecs
{
    [Fact]
    public async Task Upload_should_get_the_parity_of_a_ring_that_was_set_just_before()
    {
        using var temp = new TemporaryFolder();
        await using var cluster = new LoopbackCluster(1);
        await using ClusterNode node =
            await ClusterNode.StartAsync(ClusterNodeSpecs.SettingsOf(cluster, temp.Path, [1, 2]), cluster.Logs, default);
        await Poll.UntilAsync(() => node.IsReady, TimeSpan.FromSeconds(60));
        IObjectStore store = node.Store;
        var create = new CreateBucket { Name = "data", Owner = "1" };
        BucketRow bucket = (await store.ExecuteAsync(new() { CreateBucket = create }, default)).Bucket;

        foreach (uint parity in (uint[])[0, 1, 0, 1])
        {
            RingRow ring = (await store.QueryAsync(new() { GetCluster = new() { RingHistory = 1 } }, default)).Rings[0];
            var change = new SetRing { ExpectedEpoch = ring.Epoch, Ring = new RingRow(ring) { ParityShards = parity } };
            Assert.Equal(ResultCode.ResultOk, (await store.ExecuteAsync(new() { SetRing = change }, default)).Code);

            using var body = new MemoryStream(new byte[200_000]);
            await using IStagedObject staged = await store.StageAsync(bucket, body, body.Length, default);

            Assert.Equal(parity, Assert.IsType<StagedShards>(staged).Row.ParityShards);
        }
    }
}
