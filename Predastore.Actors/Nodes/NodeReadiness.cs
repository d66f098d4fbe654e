using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Systems;

namespace Predastore.Actors.Nodes;

/// <summary>Whether this node serves, and why not. Thread-safe.</summary>
internal sealed class NodeReadiness(
    NodeSettings settings, ActorSystemKeeper keeper, NodeReplica? local, RemoteMetadata others, ObjectLayer objects,
    ClockWatch clocks)
{
    private readonly DiskSight _disksSeen = new(TimeProvider.System);
    private volatile bool _joined;

    /// <summary>True once the cluster has accepted this node and its disks.</summary>
    public bool Joined
    {
        get => _joined;
        set => _joined = value;
    }

    /// <summary>True while this node serves: joined, a member, with a leader, a write session and its disks.</summary>
    public bool IsReady => _joined && keeper.IsUp && HasSeenDisks() && HasSession && HasMetadata()
        && !LacksLevel && !clocks.RefusesClients;

    /// <summary>True while a node that is alone has not raised its new store yet. Its first client may add a user at once.</summary>
    public bool LacksLevel => settings.Trust is null && objects.Store.FeatureLevel < Feature.Alone;

    private bool HasSession => objects.Sessions.Current is { Closed: false } session
        && objects.Cluster.Current?.ClosedSessions.Contains(session.Id) != true;

    private RaftStatus? Replica => local?.Status;

    /// <summary>What keeps this node from serving: cause, host, what to do; empty if nothing does.</summary>
    public string WaitsFor()
    {
        if (IsReady)
            return "";
        if (clocks.RefusesClients)
            return "its clock differs from the other nodes by more than 15 minutes, so it would reject clients: "
                + "synchronize the clock";
        if (local is { StopsRequests: true })
            return $"its metadata replica is out of service: {local.Reason}";
        if (Replica is { Phase: not RaftPhase.Running, Reason.Length: > 0 })
            return local!.Reason;
        if (local is { IsHeld: true })
            return "it is the only voter, and waits a moment for hosts that it may have forgotten in a rollback";
        if (Replica is { Phase: RaftPhase.Bootstrapping })
            return $"a new cluster is created once all nodes with a [[db]] entry are running{Unseen(settings.DbNodes)}";
        if (Replica is { Phase: RaftPhase.Recovering })
            return "its metadata replica is still replaying its journal";
        if (Replica is { Leader: null, Outside: false } leaderless)
        {
            return $"the metadata group has no leader: {leaderless.Members.Quorum} of its {leaderless.Members.Voters.Length} replicas must run and reach each other"
                + Unseen(leaderless.Members.Voters.Select(voter => voter.Node))
                + ". If most replicas are lost for good, stop this node and run 's3d recover'";
        }

        if (!keeper.IsUp)
            return $"the other nodes have not admitted it to the cluster yet{Unseen(settings.Nodes.Keys)}";
        if (Replica is null && _joined && !others.Responds)
            return $"the metadata group does not respond{Unseen(settings.DbNodes)}";
        return objects.Cluster.Current is { } cluster && objects.UsableDisks(cluster) <= cluster.Geometry.M
            ? $"{objects.UsableDisks(cluster)} of {cluster.Ring.Members.Count} disks can be used, and a write needs {cluster.Geometry.M + 1}{Unseen(settings.Nodes.Keys)}"
            : "it is still opening its disks and its write session";
    }

    private string Unseen(IEnumerable<uint> nodes)
    {
        string[] unseen = [.. nodes.Where(node => node != settings.Node && !keeper.Topology.View.IsAlive(node)).Order()
            .Select(node => $"node {node} ({settings.Nodes[node]})")];
        return unseen.Length == 0 ? "" : $"; it cannot reach {string.Join(", ", unseen)}: "
            + "start them, or check their logs and the network";
    }

    private bool HasSeenDisks() => _disksSeen.Seen
        || (objects.Cluster.Current is { } cluster && _disksSeen.Look(objects.UsableDisks(cluster), cluster.Ring.Members.Count, cluster.Geometry.M));

    // A starting replica will answer soon, so wait for it. If it cannot run, ask the replicas of other nodes.
    // So does one that has lost only its link to the leader.
    private bool HasMetadata() => Replica is not { } replica ? others.Responds : replica.Phase switch
    {
        RaftPhase.Running or RaftPhase.Recovering or RaftPhase.Refused when local!.IsOutOfService => !local.StopsRequests,
        RaftPhase.Running => replica.Leader is not null || replica.Outside || (others.Responds && !replica.Abstains),
        _ => false,
    };
}
