using Predastore.Host.Config;

namespace Predastore.Host.Formation;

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

/// <summary>What the hosts without a cluster file take from the file of one node.</summary>
/// <param name="Node">That node. Only it changes the terms, so that files which differ cannot make them alternate.</param>
/// <param name="Name">The name of the cluster.</param>
/// <param name="Toml">Its settings, without addresses, and with absolute paths.</param>
/// <param name="Transport">How shards travel.</param>
/// <param name="PlainReadsPort">The port for sealed fragments; null for none.</param>
internal sealed record JoinTerms(uint Node, string Name, string Toml, TransportChoice Transport, int? PlainReadsPort);
