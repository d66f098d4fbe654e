using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// Unless an operator replaces the metadata, no fault may look like a rollback, a diverged replica or lost data. This check sends
/// and writes nothing: it keeps the newest checkpoint that each node could have written, and compares it with the next
/// state that it reads.
/// </summary>
internal sealed class FalseAlarms
{
    private readonly Dictionary<uint, DiskCheckpoint> _checkpoints = [];

    /// <summary>What would alarm an operator in a response to <see cref="GetCluster"/>, or null.</summary>
    public string? Find(SimProcess process, QueryResult cluster)
    {
        if (cluster.Holds is { PausesDeletions: true } or { KeepsUnknownShards: true })
            return $"the cluster has the holds {cluster.Holds}";
        if (cluster.Counters.Loss is not null)
            return $"data was recorded as lost: {cluster.Counters.Loss}";
        if (!process.Acts || cluster.Cluster is null)
            return null;

        // These runs count no boots, so the disk has an id that is not registered.
        var disk = new DiskIdentity(Guid.Empty, IdentityKind.Storage, Number: 0, Guid.Empty, Incarnation: 0, Boots: 1);
        DiskCheckpoint seen = _checkpoints.GetValueOrDefault(process.Node) ?? new();
        _checkpoints[process.Node] = DiskCheckpoints.Of(cluster.Cluster.RestoredMs, cluster.Counters, new(), cluster.Sessions);
        MetadataAge age = DiskCheckpoints.Compare(seen, disk, cluster);
        return age == MetadataAge.Current ? null : $"the metadata looks {age} to node {process.Node}, which has seen {seen}";
    }
}
