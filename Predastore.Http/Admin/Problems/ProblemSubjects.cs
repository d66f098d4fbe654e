using Predastore.Actors.Problems;

namespace Predastore.Http.Admin.Problems;

/// <summary>Problems of hosts and disks, with their names as subjects.</summary>
public static class ProblemSubjects
{
    public static Problem OfHost(this ProblemKind kind, ClusterStatus status, uint node, string message)
        => kind.Of(status.NameOfNode(node), message) with { Node = node };

    public static Problem OfDisk(this ProblemKind kind, ClusterStatus status, uint disk, string message)
        => kind.Of(status.NameOfDisk(disk), message) with { Node = status.Storages.FirstOrDefault(one => one.Id == disk)?.Node };
}
