using Akka.Actor;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Tests.Topology;

/// <summary>Node 1 and its view of node 2, which has the metadata replica.</summary>
internal sealed class OnePeerTopology : ITopology
{
    public SlowSet Slow { get; set; } = SlowSet.Empty;

    public DataLinks Links { get; init; } = new(TimeProvider.System);

    public bool IsUp { get; set; } = true;

    public bool IsLost { get; init; }

    /// <summary>Replaces the one peer.</summary>
    public NodeView[]? Nodes { get; set; }

    public KeyValuePair<uint, uint>[] StorageNodes { get; init; } = [];

    public TopologyView View
        => new(1, 1, Nodes ?? [new NodeView(2, "127.0.0.2", 6660, [], IsUp, Reachable: true, Uid: 1)], [2], StorageNodes);

    public bool Responds(uint node) => View.IsAlive(node) && !IsLost;

    public bool IsUsable(uint node) => IsUp;

    public bool IsStorageUsable(uint storageId) => throw new NotSupportedException();

    public bool MayStorageAnswer(uint storageId) => throw new NotSupportedException();

    public bool IsStorageFull(uint storageId) => throw new NotSupportedException();

    public bool TryNodeOf(uint storageId, out uint node) => throw new NotSupportedException();

    public void AcquitNode(uint node) => throw new NotSupportedException();

    public void SuspectNode(uint node) => throw new NotSupportedException();

    public void SuspectStorage(uint storageId) => throw new NotSupportedException();

    public void AcquitStorage(uint storageId) => throw new NotSupportedException();

    public void NoteStorageFull(uint storageId) => throw new NotSupportedException();

    public void PlaceStorage(IReadOnlyDictionary<uint, uint> storageNodes) => throw new NotSupportedException();

    public IActorRef? Find(uint node, string path) => throw new NotSupportedException();
}
