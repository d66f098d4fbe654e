using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Rewind;
using Predastore.Actors.Space;
using Predastore.Actors.Topology;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Admin.Replication;

namespace Predastore.Host.Status;

/// <summary>What the status is made of: one moment's answers of everybody who answered.</summary>
internal sealed record StatusInputs
{
    /// <summary>The node that answers.</summary>
    public required uint Node { get; init; }

    public required InputFacts Facts { get; init; }

    /// <summary>Rows of the metadata group; null if it does not answer.</summary>
    public required QueryResult? Rows { get; init; }

    /// <summary>The cluster as this node last saw it.</summary>
    public required ClusterView? LastSeen { get; init; }

    /// <summary>The cluster as <see cref="Rows"/> have it.</summary>
    public ClusterView? View => field ??= Rows is null ? null : ClusterView.From(Rows, LastSeen);

    /// <summary>What the nodes say of themselves; those that do not answer are missing.</summary>
    public required IReadOnlyDictionary<uint, NodeReport> Reports { get; init; }

    /// <summary>The newest report of each node, however old. It keeps the drives of a host that is down.</summary>
    public IReadOnlyList<NodeReport> LastReports { get; init; } = [];

    /// <summary>What the nodes have measured in their directories.</summary>
    public IReadOnlyDictionary<uint, SpaceReport> Surveys { get; init; } = new Dictionary<uint, SpaceReport>();

    /// <summary>Null if the metadata group does not answer.</summary>
    public SpaceUsage? Space => field ??= View is null ? null : SpaceUsage.Of(Rows!, View, [.. Reports.Values], Surveys);

    /// <summary>Membership.</summary>
    public required TopologyView Topology { get; init; }

    /// <summary>The nodes that respond to this one on their peer port. Reports use the data port.</summary>
    public IReadOnlyCollection<uint> Responding { get; init; } = [];

    /// <summary>Milliseconds by which the clock of each node that answers is ahead of this one's.</summary>
    public IReadOnlyDictionary<uint, long> ClocksAheadMs { get; init; } = new Dictionary<uint, long>();

    /// <summary>Cluster files of nodes whose file differs from this node's, and this node's.</summary>
    public IReadOnlyDictionary<uint, IReadOnlyDictionary<string, string>> Files { get; init; } = new Dictionary<uint, IReadOnlyDictionary<string, string>>();

    /// <summary>The sums of replication; null below its feature level, and if the metadata group does not answer.</summary>
    public ReplicationReport? Replication { get; init; }

    /// <summary>The sums of the rewind history; null in the same cases.</summary>
    public RewindTotals? Rewind { get; init; }

    /// <summary>False if a query of the metadata has failed or was too slow, so that problems may be missing.</summary>
    public bool IsComplete => Rows?.Cluster?.FeatureLevel is { } level
        && (Replication is not null || level < Feature.Links) && (Rewind is not null || level < Feature.Rewind);

    public required DateTimeOffset Now { get; init; }

    /// <summary>The replica that knows most of the group: the newest leader, else whoever has committed most.</summary>
    public ReplicaReport? BestReplica => Leader?.Value ?? Reports.Values.Select(report => report.Replica).OfType<ReplicaReport>()
        .Where(replica => replica.Members?.Members.Count > 0).MaxBy(replica => replica.Commit);

    /// <summary>Whoever was leader in an earlier term may not know yet.</summary>
    public KeyValuePair<uint, ReplicaReport>? Leader => Reports.Where(report => report.Value.Replica?.Role == ReplicaRoles.Leader)
        .Select(report => KeyValuePair.Create(report.Key, report.Value.Replica)).OrderByDescending(replica => replica.Value.Term)
        .Cast<KeyValuePair<uint, ReplicaReport>?>().FirstOrDefault();

    /// <summary>The node that leads. If the metadata group responds, a follower's word is enough.</summary>
    public uint? LeaderNode
        => Leader?.Key ?? (Rows is not null && BestReplica is { Leader: > 0 } follower ? follower.Leader : null);

    /// <summary>Who votes, as the best replica knows it; empty if none answers.</summary>
    public Membership Members => Membership.From(BestReplica?.Members);

    /// <summary>The names of the nodes and disks.</summary>
    public ClusterNames NamesIn(ClusterMap map) => new(map, Facts, Reports.Values.UnionBy(LastReports, report => report.Node));

    /// <summary>True if a data disk of a node is low on space, or its metadata disk is full.</summary>
    public static bool LacksSpace(NodeReport report)
        => report.Replica is { Full: true } || report.Storages.Any(disk => disk.Space is DiskStates.Low or DiskStates.Full);

    /// <summary>True if this very replica answers and takes part: a new one in an emptied folder of its node is another.</summary>
    public bool Votes(ReplicaId voter) => Reports.TryGetValue(voter.Node, out NodeReport? report)
        ? report.Replica is { } replica && replica.Incarnation == voter.Incarnation && ReplicaRoles.Votes(replica.Role)
        : VotesWithoutReport(voter.Node);

    /// <summary>True if it <see cref="Votes"/>, but is so far behind that it cannot stand in for another voter.</summary>
    public bool IsBehind(ReplicaId voter) => Votes(voter) && Reports.GetValueOrDefault(voter.Node)?.Replica is { Behind: true };

    /// <summary>True if only its report is missing. Raft does not need the data port.</summary>
    public bool VotesWithoutReport(uint node) => Rows is not null && Responding.Contains(node);
}
