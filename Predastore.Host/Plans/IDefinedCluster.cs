using Predastore.Actors.Reconciliation;

namespace Predastore.Host.Plans;

/// <summary>The cluster definition, as the reconciler and its commands read and change it.</summary>
internal interface IDefinedCluster
{
    /// <summary>The highest number that a node has ever had, as of the last read.</summary>
    uint HighestNode { get; }

    /// <summary>Reads the definition from the metadata.</summary>
    /// <param name="listed">The nodes of the map that this node has made of the definition.</param>
    /// <param name="cancel">Ends the wait.</param>
    Task<WantedCluster> ReadAsync(Func<WantedCluster> listed, CancellationToken cancel);

    /// <summary>Changes what is wanted of a member, except for its disks. An unknown node changes nothing.</summary>
    Task ChangeAsync(uint node, Func<WantedNode, WantedNode> change, CancellationToken cancel);

    /// <summary>Records that the operator has chosen the erasure coding scheme.</summary>
    Task KeepSchemeAsync(CancellationToken cancel);

    /// <summary>Removes a node that the cluster no longer needs, unless its removal was cancelled.</summary>
    Task ForgetAsync(uint node, CancellationToken cancel);
}
