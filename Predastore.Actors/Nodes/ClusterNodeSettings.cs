using System.Net;
using Predastore.Actors.Hosting;
using Predastore.Shards.Metrics;
using Predastore.Shards.Placement;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>Everything that the actor side of one node is built from.</summary>
public sealed record ClusterNodeSettings
{
    /// <summary>Control plane and membership; <see cref="NodeSettings.Protocols"/> is filled in by the node.</summary>
    public required NodeSettings System { get; init; }

    /// <summary>Where this node's data plane listens.</summary>
    public required IPEndPoint DataEndpoint { get; init; }

    /// <summary>Host under which peers of this process find the data plane.</summary>
    public required string DataHost { get; init; }

    /// <summary>Data plane of every node.</summary>
    public required IReadOnlyDictionary<uint, Peer> Peers { get; init; }

    /// <summary>QUIC, TLS, or whichever is there.</summary>
    public required TransportPreference Transport { get; init; }

    /// <summary>The TCP port for sealed fragments without a second encryption; null if this node neither sends nor fetches any.</summary>
    public int? PlainReadsPort { get; init; }

    /// <summary>The feature levels of the documents of bucket settings, by name. Null if the node has no gate.</summary>
    public IReadOnlyDictionary<string, uint>? SettingLevels { get; init; }

    /// <summary>Joins the nodes of one process; null where there is one node.</summary>
    public InProcessHub? Hub { get; init; }

    /// <summary>How long a day of lifecycle rules is: shorter where somebody tries rules out.</summary>
    public TimeSpan LifecycleDay { get; init; } = TimeSpan.FromDays(1);

    /// <summary>What shards leave free on each file system; null for the default.</summary>
    public Shards.Disk.DiskReserve? DiskReserve { get; init; }

    /// <inheritdoc cref="Shards.Segments.SegmentStoreOptions.DirectWrites"/>
    public bool DirectWrites { get; init; } = true;

    /// <inheritdoc cref="Objects.UploadLimits.CopiesBytesMax"/>
    public int CopiesBytesMax { get; init; } = Objects.UploadLimits.CopiesBytesDefault;

    /// <inheritdoc cref="Objects.ObjectStoreParts.InlineBytesMax"/>
    public int InlineBytesMax { get; init; } = Shards.Crypto.InlineSealer.BodyBytesMax;

    /// <summary>Master key files, the current one first.</summary>
    public required IReadOnlyList<string> MasterKeyFiles { get; init; }

    /// <summary>Reads such a file if the host keeps it encrypted.</summary>
    public Func<string, byte[]?>? ReadLockedKeys { get; init; }

    /// <summary>Folder of the metadata replica; null on a node without one.</summary>
    public required string? ReplicaFolder { get; init; }

    /// <summary>True to keep copies of the replica on the node's disks where the parity requires them.</summary>
    public bool CopiesReplica { get; init; }

    /// <summary>The one of <see cref="StorageFolders"/> that is known to share its disk with the replica; else null.</summary>
    public string? DiskOfReplica { get; init; }

    /// <summary>The options of <c>s3d recover</c> that name this node's directories and keys, for messages.</summary>
    public string? RestoreOptions { get; init; }

    /// <summary>When the journal of the replica is cut; null for the default.</summary>
    internal Raft.Core.Compaction? Compaction { get; init; }

    /// <summary>True if the metadata replica that was in the folder is known to be lost: <see cref="Raft.RaftReplicaSettings.AcceptLoss"/>.</summary>
    public bool NewReplica { get; init; }

    /// <summary>Null if the node cannot restart itself. A replica that cannot be opened then ends it.</summary>
    public ReplicaRepairSettings? Repair { get; init; }

    /// <summary>True if the node goes on without a faulty replica, and replaces it.</summary>
    internal bool RepairsReplica => Repair is not null && System.DbNodes.Count > 1;

    /// <summary>True to start although the metadata is older than the disks. It then counts as restored.</summary>
    public bool AcceptsOlderMetadata { get; init; }

    /// <summary>Folders of this node's disks by storage id.</summary>
    public required IReadOnlyDictionary<uint, string> StorageFolders { get; init; }

    /// <summary>The file system. Tests and benchmarks wrap it.</summary>
    public Shards.Disk.IDisk Disk { get; init; } = new Shards.Disk.FileDisk();

    /// <summary>Folders for the indexes of the disks that do not hold their own, by storage id.</summary>
    public IReadOnlyDictionary<uint, string> IndexFolders { get; init; } = new Dictionary<uint, string>();

    /// <summary>
    /// The node's own folder, where it notes the places of its disks (<see cref="DiskPlaces"/>); null to note nothing.
    /// </summary>
    public string? NodeFolder { get; init; }

    /// <summary>Storage ids whose disks are known to be lost: an empty one takes the place of each, however many are new already.</summary>
    public IReadOnlyCollection<uint> NewDisks { get; init; } = [];

    /// <summary>Disks that stay out of service until the next start, with the reason. Their directories do not exist.</summary>
    public IReadOnlyDictionary<uint, string> FencedDisks { get; init; } = new Dictionary<uint, string>();

    /// <summary>Region, written into the cluster's row when it is made.</summary>
    public required string Region { get; init; }

    /// <summary>K of the first ring.</summary>
    public required int DataShards { get; init; }

    /// <summary>M of the first ring.</summary>
    public required int ParityShards { get; init; }

    /// <summary>Members of the first ring.</summary>
    public required IReadOnlyList<RingMember> RingMembers { get; init; }

    /// <summary>Digest of what all nodes' cluster files must agree on.</summary>
    public required byte[] FileDigest { get; init; }

    /// <summary>The same part of the file key by key, as <see cref="Nodes.FileKeys"/> names them.</summary>
    public IReadOnlyDictionary<string, string> FileKeys { get; init; } = new Dictionary<string, string>();

    /// <summary>Makes the node's meters.</summary>
    public NodeMeters Meters { get; init; } = new();

    /// <summary>What nodes compare of the accounts in their files. It holds secrets, so it leaves the node only under the master key.</summary>
    public byte[] Accounts { get; init; } = [];
}

/// <summary>The node cannot be part of the cluster. One line that says why and what to do.</summary>
public sealed class NodeRefusedException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>True if the metadata is at fault, so that the node must not go on with its other disks either.</summary>
    internal bool IsAboutMetadata { get; init; }
}
