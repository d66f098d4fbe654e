using Akka.Actor;

namespace Predastore.Actors.Topology;

/// <summary>
/// Which nodes and disks are worth a request now, and where their actors are. Every method is thread-safe, takes no lock that waits
/// for I/O and never blocks; the answers are hints and decide nothing about safety.
/// </summary>
public interface ITopology
{
    /// <summary>The picture of this moment.</summary>
    TopologyView View { get; }

    /// <summary>The nodes and disks that requests avoid if they have a choice. Only the latency monitor sets it.</summary>
    SlowSet Slow { get; set; }

    /// <summary>The links to the data ports of the other nodes.</summary>
    DataLinks Links { get; }

    /// <summary>The node responds on its peer port, and does not stop. Its data port may not work.</summary>
    bool Responds(uint node) => View.IsAlive(node);

    /// <summary>The node is running, but this one cannot use one of its ports.</summary>
    bool HasBrokenLinkTo(uint node)
        => (Links.IsBroken(node) && Responds(node)) || View.Nodes.GetValueOrDefault(node) is { IsHeardByOthers: true };

    /// <summary>Asks a node on its peer port whether it <see cref="DataLinks.IsCutOff"/>; null without a response.</summary>
    Task<bool?> IsCutOffAsync(uint node) => Task.FromResult<bool?>(null);

    /// <summary>The node is up, reachable, not suspect to this node, and does not stop.</summary>
    bool IsUsable(uint node);

    /// <summary>The node became a member seconds ago, and may still be opening its disks.</summary>
    bool IsStarting(uint node) => false;

    /// <summary>
    /// The node of the storage id is usable, the link to it works, and the storage id itself is not suspect. Unknown ids are not
    /// usable.
    /// </summary>
    bool IsStorageUsable(uint storageId);

    /// <summary>
    /// The storage id itself has not failed this node, and its node is a member. Its node may be suspect or stop.
    /// </summary>
    bool MayStorageAnswer(uint storageId);

    /// <summary>
    /// The storage id has just refused a write for lack of space. It is usable all the same: it serves reads and deletes.
    /// </summary>
    bool IsStorageFull(uint storageId);

    /// <summary>The node has said that it stops in order: it still serves, for those who have no choice.</summary>
    bool IsLeaving(uint node) => false;

    /// <summary>The node of a storage id.</summary>
    bool TryNodeOf(uint storageId, out uint node);

    /// <summary>Avoids a node for 10 s: a request to it failed or was silent.</summary>
    void SuspectNode(uint node);

    /// <summary>Ends what <see cref="SuspectNode"/> began, because the node has answered. Its suspect disks stay so.</summary>
    void AcquitNode(uint node);

    /// <summary>Avoids a storage id for 10 s, and not the node's other disks.</summary>
    void SuspectStorage(uint storageId);

    /// <summary>Ends what <see cref="SuspectStorage"/> began, because the disk works again.</summary>
    void AcquitStorage(uint storageId);

    /// <summary>Sends no new shards to a storage id for 10 s.</summary>
    void NoteStorageFull(uint storageId);

    /// <summary>Replaces the storage ids' nodes, when Raft has a new ring epoch.</summary>
    void PlaceStorage(IReadOnlyDictionary<uint, uint> storageNodes);

    /// <summary>
    /// The actor at a fixed path of a node (<c>user/store-7</c>), by a cached reference that reaches whichever actor lives there.
    /// Null if the node is unknown or not usable, so that the caller fails at once and does not wait for an answer. The actor must live as long as
    /// its system (a <c>BackoffSupervisor</c> over the one that may stop): Akka.Remote goes on delivering to a stopped actor when another has taken
    /// its path.
    /// </summary>
    IActorRef? Find(uint node, string path);
}
