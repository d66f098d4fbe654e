using Google.Protobuf;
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
}

/// <summary>The directory of a replica.</summary>
internal sealed record ReplicaFiles(ReplicaId Id, Membership Initial, List<JournalEvent> Journal)
{
    /// <summary>For a snapshot: the log index that records a later boot count of its replica.</summary>
    public ulong OutdatedAt { get; init; }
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
    }

    public void Stop() => (IsUp, Raft, IsBusy, Run) = (false, null, false, Run + 1);

    public void Fail(ReplicaFault fault) => (Fault, Raft, IsBusy, Run) = (fault, null, false, Run + 1);

    public bool Reaches(MemberHost other) => IsUp && other.IsUp && Side == other.Side;

    public ReplicaView? View()
    {
        if (Raft is not { } raft)
            return RunsReplica ? new(Files?.Id ?? new(node, 0), ReplicaCondition.Stopped, 0, Membership.Empty) : null;
        Membership members = raft.Log.Membership;
        ReplicaCondition condition = raft.Role switch
        {
            _ when members.Voters.IsEmpty => ReplicaCondition.Waiting,
            _ when !members.Contains(raft.Id) => ReplicaCondition.Outside,
            RaftRole.Leader => ReplicaCondition.Leading,
            RaftRole.Follower => ReplicaCondition.Following,
            _ => ReplicaCondition.Campaigning,
        };
        return new ReplicaView(raft.Id, condition, raft.Term, members)
        {
            LastIndex = raft.Log.LastIndex,
            Matches = raft.Matches,
            IsUnverified = Fault == ReplicaFault.RolledBack,
        };
    }
}
