namespace Predastore.Host.Deployment.Definition;

/// <summary>The part of a definition that only a cluster with cluster files has.</summary>
/// <param name="Store">The cluster ID on its disks.</param>
/// <param name="RemovedNodes">A file that still lists one of them does not bring it back.</param>
/// <param name="RemovedDisks">The same for disks.</param>
/// <param name="Joins">Null until the operator asks for a join token.</param>
internal sealed record FileImport(
    Guid Store, IReadOnlyList<uint> RemovedNodes, IReadOnlyList<uint> RemovedDisks, JoinTerms? Joins = null)
{
    public FileImport Without(ClusterMember member)
        => Without(member.Disks) with { RemovedNodes = [.. RemovedNodes.Union([member.Node]).Order()] };

    public FileImport Without(IEnumerable<uint> disks) => this with { RemovedDisks = [.. RemovedDisks.Union(disks).Order()] };
}
