using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Migration;
using Predastore.Actors.Space;

namespace Predastore.Actors.Nodes;

/// <summary>Answers the questions of a migration from the reports and the disks of all nodes. Thread-safe.</summary>
internal sealed class MigrationCluster(ClusterNode node, ObjectLayer layer, MetadataCopyJobs copies, bool storesCopies)
    : IMigrationCluster
{
    private readonly ShardReadBack _readBack = new(layer.Maintenance);

    public bool IsNearlyFull => node.IsNearlyFull;

    public async Task<SpacePlan?> PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
    {
        ClusterView cluster = layer.Cluster.Require();
        IReadOnlyDictionary<uint, NodeReport> reports = await node.Reports.AllAsync(cancel).ConfigureAwait(false);

        // An offline disk takes no copies, but the plan must not fail because a host restarts.
        NodeReport[] known = [.. reports.Values.UnionBy(node.Reports.Last, report => report.Node)];
        IReadOnlyList<VolumeUsage> volumes =
            SpaceUsage.Of(new QueryResult(), cluster, known, new Dictionary<uint, SpaceReport>()).Volumes;
        return volumes.Count == 0 ? null : MigrationSpace.Of(cluster, volumes, migrations, storesCopies);
    }

    public Task<string?> ReadBackAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
        => _readBack.RunAsync(row, bucket, cancel);

    public async Task<bool> HaveMetadataCopiesAsync(ulong index, CancellationToken cancel)
        => await copies.CountDisksAtAsync(index, cancel).ConfigureAwait(false)
            >= MetadataCopyRules.DisksWanted(layer.Cluster.Require());
}
