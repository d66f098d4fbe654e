using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>All metadata folders are empty, and the last node has a disk of a cluster.</summary>
public sealed class EmptyMetadataSpecs(ITestOutputHelper output)
{
    private const string Advice = "the metadata directory is empty: mount it, or restore it";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Empty_metadata_beside_a_used_disk_should_found_no_cluster(int nodes)
    {
        using ServerHosts cluster = await ServerHosts.CreateAsync(new ClusterShape(nodes, 1, nodes - 1) { HasFile = true }, output);
        await cluster.RunAsync(async () =>
        {
            var used = new DiskIdentity(
                Guid.NewGuid(), IdentityKind.Storage, (uint)nodes, Guid.NewGuid(), Incarnation: 0, Boots: 7);
            new FileDisk().Format(cluster.Files.StorageFolder(nodes), used);
            foreach (int node in cluster.Nodes)
                cluster.StartNode(node);

            Assert.Contains(Advice, await cluster.FailureAsync(nodes), StringComparison.Ordinal);
            Assert.All(cluster.Nodes, node => Assert.Null(IdentityFile.TryRead(new FileDisk(), cluster.Files.DbFolder(node))));
            Assert.Equal(used, IdentityFile.TryRead(new FileDisk(), cluster.Files.StorageFolder(nodes)));
            Assert.Equal(nodes > 1, Directory.Exists(cluster.Files.DbFolder(nodes)));
        });
    }
}
