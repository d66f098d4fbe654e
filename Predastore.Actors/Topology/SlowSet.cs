using System.Collections.Immutable;

namespace Predastore.Actors.Topology;

/// <summary>
/// The nodes and disks that are much slower than the others. They remain usable, so they never count as offline or lost.
/// </summary>
/// <param name="Nodes">Includes the local node if most of its peers report it.</param>
/// <param name="Disks">The slow disks of all nodes.</param>
public sealed record SlowSet(ImmutableArray<uint> Nodes, ImmutableArray<uint> Disks)
{
    /// <summary>Nothing is slow.</summary>
    public static SlowSet Empty { get; } = new([], []);

    /// <summary>True if nothing is slow.</summary>
    public bool IsEmpty => Nodes.IsEmpty && Disks.IsEmpty;
}
