namespace Predastore.Http.Admin;

/// <summary>The names of the nodes and disks that other parts of a status give by number.</summary>
public static class StatusNames
{
    /// <summary>Such as <c>host2</c>, or <c>node-2</c> if the status lacks the node.</summary>
    public static string NameOfNode(this ClusterStatus status, uint node)
        => status.Nodes.FirstOrDefault(one => one.Node == node)?.Name ?? $"node-{node}";

    /// <summary>Such as <c>host2:/mnt/disk2</c>, or <c>disk-5</c> if the status lacks the disk.</summary>
    public static string NameOfDisk(this ClusterStatus status, uint id)
        => status.Storages.FirstOrDefault(one => one.Id == id)?.Name ?? $"disk-{id}";
}
