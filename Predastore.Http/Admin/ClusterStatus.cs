using Predastore.Actors.Problems;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.Replication;

namespace Predastore.Http.Admin;

/// <summary>
/// The response of <c>GET /_/status</c>: one node's view of the whole cluster. Values that the node cannot determine are null.
/// Later versions only add fields, so ignore unknown ones.
/// </summary>
public sealed record ClusterStatus
{
    /// <summary>The display name of the cluster.</summary>
    public required string Cluster { get; init; }

    /// <summary>The cluster ID, 32 hex digits; null before bootstrap.</summary>
    public required string? ClusterId { get; init; }

    /// <summary>The node that responded.</summary>
    public required uint AnsweredBy { get; init; }

    /// <summary>The s3d version of the responding node.</summary>
    public required string Version { get; init; }

    public required RaftStatus Raft { get; init; }

    public required RingStatus Ring { get; init; }

    /// <summary>All nodes, sorted by number.</summary>
    public required IReadOnlyList<NodeStatus> Nodes { get; init; }

    /// <summary>All disks, sorted by ID.</summary>
    public required IReadOnlyList<StorageStatus> Storages { get; init; }

    /// <summary>The data-plane transport that the responding node uses for each peer.</summary>
    public required IReadOnlyList<PeerTransportStatus> Transports { get; init; }

    /// <summary>The links that fail between running nodes; null if there are none.</summary>
    public IReadOnlyList<BrokenLinkStatus>? BrokenLinks { get; init; }

    public required MaintenanceStatus Maintenance { get; init; }

    /// <summary>Open write sessions, sorted by ID.</summary>
    public required IReadOnlyList<SessionStatus> Sessions { get; init; }

    /// <summary>The messages of all problems that are more than a notice; empty if there are none.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    /// <summary>What is wrong, the worst first; null from older versions.</summary>
    public IReadOnlyList<Problem>? Problems { get; init; }

    /// <summary>Overall health: <c>ok</c>, <c>warning</c>, <c>degraded</c>, <c>critical</c> or <c>down</c>.</summary>
    public string Health => ClusterHealth.Of(this);

    /// <summary>The active feature level; null if unknown.</summary>
    public uint? FeatureLevel { get; init; }

    /// <summary>The master keys, and the progress of a key rotation.</summary>
    public MasterKeyList? MasterKeys { get; init; }

    /// <summary>
    /// The failures that stored objects survive; null until the cluster has counted them, and below feature level 3.
    /// </summary>
    public RedundancyStatus? Redundancy { get; init; }

    /// <summary>Damaged and lost data; null without the metadata, and below feature level 6.</summary>
    public DamageStatus? Damage { get; init; }

    /// <summary>Replication totals for each remote and each source; null if unknown, and below feature level 3.</summary>
    public ReplicationReport? Replication { get; init; }

    /// <summary>The rewind window and history; null if unknown, and below feature level 4.</summary>
    public RewindSummary? Rewind { get; init; }

    /// <summary>The running or the last conversion to the compression setting; null if there was none.</summary>
    public ConversionStatus? Conversion { get; init; }

    /// <summary>The use of disk space; null if unknown.</summary>
    public SpaceStatus? Space { get; init; }

    /// <summary>server, server-cluster (formed by <c>s3d server</c>) or cluster-file. Null from older versions.</summary>
    public string? StartedAs { get; init; }
}

/// <summary>
/// The Raft group that holds the metadata. <see cref="Leader"/> is null if there is no leader or it is unknown.
/// </summary>
public sealed record RaftStatus(uint? Leader, ulong Term, ulong CommitIndex, int Voters, int VotersReachable)
{
    /// <summary>The reachable voters that do not keep up with the leader. They count as no redundancy.</summary>
    public int VotersBehind { get; init; }

    /// <summary>Up-to-date copies of the metadata on the disks of a single voter; null if it keeps no such copies.</summary>
    public int? Copies { get; init; }

    /// <summary>The target number of those copies.</summary>
    public int? CopiesWanted { get; init; }

    /// <summary>Further drive failures that leave a quorum; -1 without one, and null from older versions.</summary>
    public int? DisksSpared { get; init; }

    /// <summary>The same for host failures.</summary>
    public int? HostsSpared { get; init; }

    /// <summary>The nodes whose metadata replica differs from the others; null if none is known to.</summary>
    public IReadOnlyList<uint>? DivergedNodes { get; init; }
}

/// <summary>The hash ring: its epoch, and the erasure coding scheme of new objects.</summary>
public sealed record RingStatus(ulong Epoch, int Data, int Parity)
{
    /// <summary>The maximum number of an object's shards on one node; null if unknown or unlimited.</summary>
    public int? ShardsPerNode { get; init; }

    /// <summary>The same maximum for one zone.</summary>
    public int? ShardsPerZone { get; init; }
}

/// <summary>One node.</summary>
/// <param name="Host">Its control-plane address, host:port.</param>
/// <param name="Roles">Any of <c>db</c> (metadata replica), <c>storage</c> (data disks) and <c>gate</c> (S3 gateway).</param>
/// <param name="State"><c>up</c>, <c>unreachable</c> or <c>down</c>.</param>
/// <param name="Replica">Its metadata replica; null if the node has none or is unreachable.</param>
public sealed record NodeStatus(uint Node, string Host, IReadOnlyList<string> Roles, string State, ReplicaStatus? Replica)
{
    /// <summary>Its host, such as <c>host2</c>, with the peer port if the host has several nodes. Commands accept it.</summary>
    public string Name { get => field ?? (Host.LastIndexOf(':') is > 0 and int port ? Host[..port] : Host); init; }

    /// <summary>When it started; null if the node is unreachable or too old to report it.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>Its s3d version; null if the node is unreachable or too old to report it.</summary>
    public string? Version { get; init; }

    /// <summary>The lowest feature level that it supports; null if the node is unreachable.</summary>
    public uint? LevelMin { get; init; }

    /// <summary>The highest feature level that it supports.</summary>
    public uint? LevelMax { get; init; }

    /// <summary>True during a graceful shutdown, when it accepts no new requests.</summary>
    public bool Stopping { get; init; }

    /// <summary>When maintenance mode ends; null if the node is not in maintenance mode.</summary>
    public DateTimeOffset? MaintenanceUntil { get; init; }

    /// <summary>Its clock offset from the responding node; null for that node itself, and if the node is unreachable.</summary>
    public long? ClockAheadMs { get; init; }

    /// <summary>When the first of its certificates expires, whether it is for clients or for the other nodes.</summary>
    public DateTimeOffset? CertificateEnds { get; init; }

    /// <summary>Its background jobs, sorted by name; null if the node is unreachable or too old to report them.</summary>
    public IReadOnlyList<JobStatus>? Jobs { get; init; }
}

/// <summary>The words of <see cref="NodeStatus.State"/>.</summary>
public static class NodeStates
{
    public const string Up = "up";
    public const string Unreachable = "unreachable";
    public const string Down = "down";
}

/// <summary>One background job on one node. Counters start when the job starts on that node.</summary>
/// <param name="Place">Where the job runs: <c>each node</c>, <c>leader</c> or <c>one node</c>.</param>
/// <param name="State"><c>idle</c>, <c>running</c>, <c>standby</c> (another node leads), <c>paused</c>, <c>done</c> or <c>failing</c>.</param>
/// <param name="Progress">Human-readable progress; null if the job reports none.</param>
/// <param name="Rounds">Successful runs.</param>
/// <param name="LastFault">The last error, which is kept after the job recovers; null if there was none.</param>
public sealed record JobStatus(
    string Name, string Place, string State, string? Progress, long Rounds, long Faults, string? LastFault,
    DateTimeOffset? LastFaultAt);

/// <summary>One metadata replica. <paramref name="Role"/> is <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c> or <c>halted</c>.</summary>
public sealed record ReplicaStatus(string Role, ulong Term, ulong CommitIndex, ulong AppliedIndex)
{
    /// <summary>True while it lacks recent changes, even briefly. It then cannot stand in for a node that stops.</summary>
    public bool CatchingUp { get; init; }
}

/// <summary>One disk.</summary>
/// <param name="State"><c>ok</c>, <c>low</c> (on space), <c>full</c>, <c>fenced</c>, <c>healing</c>, <c>draining</c>,
/// <c>removed</c>, <c>unreachable</c>.</param>
/// <param name="BytesTotal">The size of its file system; null if the disk is unreachable.</param>
/// <param name="BytesFree">Free bytes of its file system.</param>
/// <param name="BytesLive">Bytes of live extents.</param>
/// <param name="Shards">The number of shards on the disk.</param>
public sealed record StorageStatus(
    uint Id, uint Node, string State, long? BytesTotal, long? BytesFree, long? BytesLive, long? Shards, int Weight, string Zone)
{
    /// <summary>The name of its node and its directory, such as <c>host2:/mnt/disk2</c>. Commands accept it.</summary>
    public string Name { get => field ?? $"disk-{Id}"; init; }

    /// <summary>Its directory; null if no list of disks has it any more.</summary>
    public string? Path { get; init; }

    /// <summary>Its block device, such as <c>/dev/sdb1</c>; null if the disk is not open, or has none.</summary>
    public string? Device { get; init; }

    /// <summary>The serial number of its drive, also after the drive has failed; null if unknown. A volume may have several.</summary>
    public string? Serial { get; init; }

    /// <summary>Its scrub status; null if the disk is unreachable.</summary>
    public ScrubStatus? Scrub { get; init; }

    /// <summary>Identifies its file system: disks with the same value share their free space. Null if unknown.</summary>
    public string? FileSystem { get; init; }

    /// <summary>True if the disk is not in the ring and holds no shards, for example before it is added.</summary>
    public bool Unused { get; init; }
}

/// <summary><paramref name="Kind"/> is <c>quic</c>, <c>tls</c>, <c>in-process</c> or <c>none</c> (no connection yet).</summary>
/// <param name="Why">Why the preferred transport is not used; null if it is.</param>
public sealed record PeerTransportStatus(uint Peer, string Kind, string? Why);

/// <summary>Pending background work.</summary>
/// <param name="HealBacklog">Objects in the heal queue.</param>
/// <param name="GarbageBacklog">Deleted data records whose shards still have to be removed.</param>
/// <param name="OpenUploads">Incomplete multipart uploads.</param>
public sealed record MaintenanceStatus(long HealBacklog, long GarbageBacklog, long OpenUploads)
{
    /// <summary>The background work of each reachable node, sorted by node number.</summary>
    public IReadOnlyList<NodeMaintenance> Nodes { get; set; } = [];

    /// <summary>Disks that are being healed or drained, sorted by ID.</summary>
    public IReadOnlyList<StorageProgress> Storages { get; set; } = [];

    /// <summary>Remaining healing, rebalancing and re-encoding; empty if there is none.</summary>
    public IReadOnlyList<WorkStatus> Work { get; set; } = [];
}

/// <summary>Background work of one node. Counters start when the node starts; rates are in bytes per second.</summary>
/// <param name="Rate">The write rate of healing and rebalancing over the last ten seconds.</param>
/// <param name="RateMax">The current throttle on reads and writes; null if there is none.</param>
/// <param name="Yields">True while the lower throttle applies, because a node is serving client requests.</param>
public sealed record NodeMaintenance(
    uint Node, long HealedShards, long HealedBytes, long MovedShards, long MovedBytes, long Rewritten, long Orphans, long Collected,
    long Failures, long Rate, long? RateMax, bool Yields);

/// <summary>The healing or draining progress of one disk.</summary>
/// <param name="Work"><c>healing</c> or <c>draining</c>.</param>
/// <param name="Percent">The share of the hash space that is fully healed; null while draining.</param>
/// <param name="DataRows">Data records with a shard on this disk: the work that is left while draining.</param>
public sealed record StorageProgress(uint Storage, string Work, int? Percent, long DataRows);

/// <summary>Scrub of one disk.</summary>
/// <param name="Percent">Progress of the running pass; null between passes.</param>
/// <param name="Began">When the running pass started, or else the last one.</param>
/// <param name="Ended">When the last complete pass finished; null before the first.</param>
/// <param name="Faults">Corrupted or missing shards found in the running pass, or else in the last one.</param>
/// <param name="RateMax">The throttle of the running pass, in bytes per second.</param>
public sealed record ScrubStatus(int? Percent, DateTimeOffset? Began, DateTimeOffset? Ended, long Faults, long? RateMax);

/// <summary>The write session of one node, registered in the metadata.</summary>
/// <param name="Low">Low-water mark: every write with a lower ID is committed or aborted.</param>
public sealed record SessionStatus(uint Id, uint Node, ulong Low, ulong RingEpoch);
