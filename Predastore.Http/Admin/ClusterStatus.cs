using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.Replication;

namespace Predastore.Http.Admin;

/// <summary>
/// What <c>GET /_/status</c> answers. One node gives its view of
/// the whole cluster; what it cannot know now is null. It only ever grows: readers ignore members they do not know.
/// </summary>
public sealed record ClusterStatus
{
    /// <summary>Name of the cluster, for people.</summary>
    public required string Cluster { get; init; }

    /// <summary>Cluster id, 32 hex digits; null before bootstrap.</summary>
    public required string? ClusterId { get; init; }

    /// <summary>The node that answered.</summary>
    public required uint AnsweredBy { get; init; }

    /// <summary>Version of the program that answered.</summary>
    public required string Version { get; init; }

    public required RaftStatus Raft { get; init; }

    public required RingStatus Ring { get; init; }

    /// <summary>By node number.</summary>
    public required IReadOnlyList<NodeStatus> Nodes { get; init; }

    /// <summary>By storage id.</summary>
    public required IReadOnlyList<StorageStatus> Storages { get; init; }

    /// <summary>The data-plane transport the answering node uses to each peer.</summary>
    public required IReadOnlyList<PeerTransportStatus> Transports { get; init; }

    public required MaintenanceStatus Maintenance { get; init; }

    /// <summary>Open sessions by id.</summary>
    public required IReadOnlyList<SessionStatus> Sessions { get; init; }

    /// <summary>What an operator should look at, one sentence each; empty when all is well.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    /// <summary>All of it in one word (<c>ok</c>, <c>warning</c>, <c>degraded</c>, <c>critical</c>, <c>down</c>).</summary>
    public string Health => ClusterHealth.Of(this);

    /// <summary>The feature level in force; null while it is not known.</summary>
    public uint? FeatureLevel { get; init; }

    /// <summary>The master keys, and where a change of them stands.</summary>
    public MasterKeyList? MasterKeys { get; init; }

    /// <summary>What the stored objects survive; null until the cluster has counted them, and below feature level 3.</summary>
    public RedundancyStatus? Redundancy { get; init; }

    /// <summary>Replication, as one sum for each remote and each source; null below feature level 3, and while it is not known.</summary>
    public ReplicationReport? Replication { get; init; }
}

/// <summary>The metadata quorum. <see cref="Leader"/> is null while there is none or it is not known.</summary>
public sealed record RaftStatus(uint? Leader, ulong Term, ulong CommitIndex, int Voters, int VotersReachable)
{
    /// <summary>The current copies of the metadata on the disks of the only voter; null if it keeps none there.</summary>
    public int? Copies { get; init; }

    /// <summary>How many of them there should be.</summary>
    public int? CopiesWanted { get; init; }
}

/// <summary>The hash ring: its epoch, and the geometry of new objects at full width.</summary>
public sealed record RingStatus(ulong Epoch, int Data, int Parity)
{
    /// <summary>The most shards of one object that the ring gives a node; null when it is not known or not limited.</summary>
    public int? ShardsPerNode { get; init; }

    /// <summary>The same for a zone.</summary>
    public int? ShardsPerZone { get; init; }
}

/// <summary>One node.</summary>
/// <param name="Host">Its control-plane address, host:port.</param>
/// <param name="Roles">Of <c>db</c>, <c>storage</c>, <c>gate</c>.</param>
/// <param name="State"><c>up</c>, <c>unreachable</c>, <c>down</c>.</param>
/// <param name="Replica">Its metadata replica; null for a node without one, or when it cannot be asked.</param>
public sealed record NodeStatus(uint Node, string Host, IReadOnlyList<string> Roles, string State, ReplicaStatus? Replica)
{
    /// <summary>Version of its program; null when it cannot be asked, or is too old to say.</summary>
    public string? Version { get; init; }

    /// <summary>Lowest feature level that its program can serve; null when it cannot be asked.</summary>
    public uint? LevelMin { get; init; }

    /// <summary>Highest feature level that its program knows.</summary>
    public uint? LevelMax { get; init; }

    /// <summary>True while it stops in order: it takes no new requests.</summary>
    public bool Stopping { get; init; }

    /// <summary>Until then its absence moves no shard; null if it is not in maintenance.</summary>
    public DateTimeOffset? MaintenanceUntil { get; init; }

    /// <summary>Milliseconds by which its clock is ahead of that of the node that answered; null for that node, and when it cannot be asked.</summary>
    public long? ClockAheadMs { get; init; }

    /// <summary>When its certificate ends.</summary>
    public DateTimeOffset? CertificateEnds { get; init; }

    /// <summary>Its background jobs, by name; null when it cannot be asked, or is too old to say.</summary>
    public IReadOnlyList<JobStatus>? Jobs { get; init; }
}

/// <summary>The words of <see cref="NodeStatus.State"/>.</summary>
public static class NodeStates
{
    public const string Up = "up";
    public const string Unreachable = "unreachable";
    public const string Down = "down";
}

/// <summary>One background job on one node. Counts are since the job started there.</summary>
/// <param name="Place"><c>each node</c>, <c>leader</c> or <c>one node</c>.</param>
/// <param name="State"><c>idle</c>, <c>running</c>, <c>standby</c> (another node leads), <c>paused</c>, <c>done</c> or <c>failing</c>.</param>
/// <param name="Progress">How far it is, for people; null if it does not say.</param>
/// <param name="Rounds">Rounds without a fault.</param>
/// <param name="LastFault">Stays when the job works again; null if it had none.</param>
public sealed record JobStatus(
    string Name, string Place, string State, string? Progress, long Rounds, long Faults, string? LastFault,
    DateTimeOffset? LastFaultAt);

/// <summary>One metadata replica. <paramref name="Role"/> is <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c> or <c>halted</c>.</summary>
public sealed record ReplicaStatus(string Role, ulong Term, ulong CommitIndex, ulong AppliedIndex);

/// <summary>One disk.</summary>
/// <param name="State"><c>ok</c>, <c>low</c> (under 15 % free), <c>full</c> (under 5 %), <c>fenced</c>, <c>healing</c>, <c>draining</c>,
/// <c>removed</c>, <c>unreachable</c>.</param>
/// <param name="BytesTotal">Size of its file system; null when it cannot be asked.</param>
/// <param name="BytesFree">Free bytes of its file system.</param>
/// <param name="BytesLive">Bytes of live extents.</param>
/// <param name="Shards">Shards it has.</param>
public sealed record StorageStatus(
    uint Id, uint Node, string State, long? BytesTotal, long? BytesFree, long? BytesLive, long? Shards, int Weight, string Zone)
{
    /// <summary>Its scrub; null when it cannot be asked.</summary>
    public ScrubStatus? Scrub { get; init; }

    /// <summary>The same for disks that share a file system, and so their free space; null when it is not known.</summary>
    public string? FileSystem { get; init; }

    /// <summary>True if it is not in the ring and holds no shard, like a disk that is still to be added. No object depends on it.</summary>
    public bool Unused { get; init; }
}

/// <summary><paramref name="Kind"/> is <c>quic</c>, <c>tls</c>, <c>in-process</c> or <c>none</c> (no connection yet).</summary>
/// <param name="Why">Why it is not what was preferred; null where it is.</param>
public sealed record PeerTransportStatus(uint Peer, string Kind, string? Why);

/// <summary>Work that waits.</summary>
/// <param name="HealBacklog">Objects in the heal queue.</param>
/// <param name="GarbageBacklog">Data rows whose shards are still to be deleted.</param>
/// <param name="OpenUploads">Multipart uploads that are neither complete nor aborted.</param>
public sealed record MaintenanceStatus(long HealBacklog, long GarbageBacklog, long OpenUploads)
{
    /// <summary>What each node that answers has done since it started, and does now; by node number.</summary>
    public IReadOnlyList<NodeMaintenance> Nodes { get; set; } = [];

    /// <summary>Disks whose shards are being rebuilt, or that are being emptied; by storage id.</summary>
    public IReadOnlyList<StorageProgress> Storages { get; set; } = [];

    /// <summary>What is left to heal, to move and to rewrite; empty if nothing is.</summary>
    public IReadOnlyList<WorkStatus> Work { get; set; } = [];
}

/// <summary>Background work of one node. Counts are since it started, rates are bytes a second.</summary>
/// <param name="Rate">Written by heal and moves, over the last ten seconds.</param>
/// <param name="RateMax">The bound in force on what is read and written; null where there is none.</param>
/// <param name="Yields">True while the bound is the lower one, because a gate serves requests.</param>
public sealed record NodeMaintenance(
    uint Node, long HealedShards, long HealedBytes, long MovedShards, long MovedBytes, long Rewritten, long Orphans, long Collected,
    long Failures, long Rate, long? RateMax, bool Yields);

/// <summary>How far one storage id is.</summary>
/// <param name="Work"><c>healing</c> or <c>draining</c>.</param>
/// <param name="Percent">Of the hash space whose shards are all there; null while draining.</param>
/// <param name="DataRows">Data rows that name it: what is left to move while draining.</param>
public sealed record StorageProgress(uint Storage, string Work, int? Percent, long DataRows);

/// <summary>Scrub of one disk.</summary>
/// <param name="Percent">Of the pass under way; null between passes.</param>
/// <param name="Began">When the pass under way began, or the last one.</param>
/// <param name="Ended">When the last whole pass ended; null before the first.</param>
/// <param name="Faults">Bad or missing shards found in the pass under way, else in the last one.</param>
/// <param name="RateMax">Bound of the pass under way, in bytes a second.</param>
public sealed record ScrubStatus(int? Percent, DateTimeOffset? Began, DateTimeOffset? Ended, long Faults, long? RateMax);

/// <summary>One writer's registration in Raft.</summary>
/// <param name="Low">Every write id below it is decided.</param>
public sealed record SessionStatus(uint Id, uint Node, ulong Low, ulong RingEpoch);
