using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Status;

/// <summary>The problems that the reports of the nodes and the metadata show, beyond the figures of the status. Pure.</summary>
internal static class StatusProblems
{
    /// <param name="status">The figures, which name the hosts and disks.</param>
    /// <param name="map">The cluster as this node knows it.</param>
    /// <param name="inputs">The responses.</param>
    public static IEnumerable<Problem> Of(ClusterStatus status, ClusterMap map, StatusInputs inputs) =>
    [
        .. MetadataProblems.Group(status, inputs), .. RecoveryProblems.Restore(inputs.Rows, inputs.Now),
        .. HostProblems.Of(status, map, inputs), .. MetadataProblems.Replicas(status, map, inputs),
        .. DiskProblems.Of(status, inputs), .. FileWarnings.Problems(inputs), .. RecoveryProblems.Of(inputs.Rows, inputs.Now),
        .. MetadataProblems.Copies(status, map, inputs), .. RedundancyStatusOf.Problems(status, inputs),
        .. RewindStatusOf.Problems(inputs), .. inputs.Replication?.Problems ?? [],
    ];
}
