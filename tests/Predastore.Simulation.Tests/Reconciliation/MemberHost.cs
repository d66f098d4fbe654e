using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;

namespace Predastore.Simulation.Tests.Reconciliation;

internal enum ReplicaFault
{
    None,

    /// <summary>It cannot be read now, but its journal is whole: a false alarm, or a disk that returns.</summary>
    Unreadable,
    Damaged,

    /// <summary>It runs and votes until the leader has seen its boot count.</summary>
    RolledBack,

    /// <summary>It runs from a mirror that has missed writes, and the newer copy is lost.</summary>
    StaleMirror,
}

/// <summary>The directory of a replica.</summary>
internal sealed record ReplicaFiles(ReplicaId Id, Membership Initial, List<JournalEvent> Journal)
{
    /// <summary>For a snapshot: the log index that records a later boot count of its replica.</summary>
    public ulong OutdatedAt { get; init; }

    /// <summary>For a snapshot: the members that its replica knew.</summary>
    public Membership Members { get; init; } = Membership.Empty;

    /// <summary>True from a start without one of its copies until it votes again.</summary>
    public bool IsUnconfirmed { get; init; }
}

/// <summary>A host: a real Raft node over a journal in memory.</summary>
internal sealed class MemberHost(uint node, Random random)
{
    private static readonly ByteString ClusterId = ByteString.CopyFrom(new byte[16]);

    public uint Node => node;

    public bool IsUp { get; private set; }

    /// <summary>True if it never starts again.</summary>
    public bool IsGone { get; set; }

    /// <summary>True if the definition gave it a replica when it last started.</summary>
    public bool RunsReplica { get; private set; }

    /// <summary>Hosts reach only those on the same side.</summary>
    public int Side { get; set; }

    public ReplicaFiles? Files { get; set; }

    public ReplicaFiles? Snapshot { get; set; }

    /// <summary>The hosts with a replica in the definition on a stale drive; null once it has the current definition.</summary>
    public uint[]? OutdatedReplicaHosts { get; set; }

    public ReplicaFault Fault { get; set; }

    public RaftNode? Raft { get; private set; }

    /// <summary>Counts starts and stops. Work that an earlier run has begun is dropped.</summary>
    public int Run { get; private set; }

    public bool IsBusy { get; set; }

    public DeadNodes Dead { get; } = new(TimeSpan.FromSeconds(15));

    public void Start(bool hasReplica)
    {
        Stop();
        (IsUp, RunsReplica) = (true, hasReplica);
        if (!hasReplica || Fault is ReplicaFault.Unreadable or ReplicaFault.Damaged)
            return;
        Files ??= new ReplicaFiles(new ReplicaId(node, (ulong)Run + 1), Membership.Empty, []);
        var fold = new JournalFold(Files.Initial);
        Files.Journal.ForEach(fold.Add);
        Raft = new RaftNode(Files.Id, ClusterId, fold.State, 0, new RaftSettings(), (ulong)random.Next());
        if (Files.IsUnconfirmed)
            Raft.Abstain();
    }

    public void Stop() => (IsUp, Raft, IsBusy, Run) = (false, null, false, Run + 1);

    public void Fail(ReplicaFault fault) => (Fault, Raft, IsBusy, Run) = (fault, null, false, Run + 1);

    public bool Reaches(MemberHost other) => IsUp && other.IsUp && Side == other.Side;

    public ReplicaView? View() => Report() is { } report ? ReplicaViews.Of(node, report) : null;

    public ReplicaReport? Report()
    {
        if (Raft is not { } raft)
            return RunsReplica ? new() { Role = ReplicaRoles.Halted, Incarnation = Files?.Id.Incarnation ?? 0 } : null;
        Membership members = raft.Log.Membership;
        return new ReplicaReport
        {
            Role = raft.Role switch
            {
                _ when members.Voters.IsEmpty => ReplicaRoles.Waiting,
                _ when !members.Contains(raft.Id) => ReplicaRoles.Removed,
                _ when raft.Abstains => ReplicaRoles.Recovering,
                _ when !members.IsVoter(raft.Id) => ReplicaRoles.Learner,
                RaftRole.Leader => ReplicaRoles.Leader,
                RaftRole.Follower => ReplicaRoles.Follower,
                _ => ReplicaRoles.Candidate,
            },
            Incarnation = raft.Id.Incarnation,
            Term = raft.Term,
            Members = members.ToWire(),
            LastIndex = raft.Log.LastIndex,
            LastTerm = raft.Log.LastTerm,
            Matches = { raft.Matches.Select(match => new ReplicaMatch { Replica = match.Key.ToWire(), Index = match.Value }) },
            Unverified = Fault == ReplicaFault.RolledBack,
            Abstains = raft.Abstains && members.Contains(raft.Id),
            Reason = raft.Abstains ? MirrorSurvey.Waits : "",
        };
    }
}
