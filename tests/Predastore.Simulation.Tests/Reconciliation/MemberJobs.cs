using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Reconciliation;

/// <summary>Wrong decisions that the simulation must notice.</summary>
public enum ReconcilerBug
{
    None,
    QuarantineWithoutQuorum,
    NewReplicaKeepsItsVote,
    VoterRemovedFirst,
    StaleLearnerKept,
    DeadHostKeepsReplica,
    StaleMirrorVotes,
}

/// <summary>The jobs around the real decisions. Reports arrive one by one, and steps are taken late.</summary>
internal sealed class MemberJobs(MemberWorld world, ReconcilerBug bug)
{
    // A node first tries to reopen its replica.
    private const int RepairAfterTicks = 50;

    public void Run(MemberHost host)
    {
        if (!host.IsUp || host.IsBusy)
            return;
        RaftNode? leader = world.Leader is { } leading && host.Reaches(leading) ? leading.Raft : null;
        WantedNode? member = world.Wanted.Find(host.Node);
        if (leader is not null && member is null)
            host.Stop();
        else if (leader is not null && member!.HasReplica != host.RunsReplica && !IsInGroup(host, leader))
            world.Start(host);
        else if (leader is not null && host.Fault == ReplicaFault.RolledBack)
            host.Fail(ReplicaFault.Damaged);
        else if (host is { Raft.Abstains: false, Files.IsUnconfirmed: true })
            (host.Files, host.Fault) = (host.Files with { IsUnconfirmed = false }, ReplicaFault.None);
        else if (host.Raft is { Role: RaftRole.Leader })
            Ask(host, 0, Report, nodes => Reconcile(host, nodes));
        else if (host is { RunsReplica: true, Raft: null })
            Ask(host, RepairAfterTicks, Report, nodes => Repair(host, nodes));
        else if (host.Raft is { Log.Membership.Voters.IsEmpty: false } own && leader is not null
            && !leader.Log.MembershipsFrom(leader.Commit).Any(members => members.Contains(own.Id)))
            host.Fail(ReplicaFault.Unreadable);
        else if (host.Raft is { Abstains: true })
            Ask(host, 0, one => new NodeReport { Node = one.Node, Replica = one.Report() }, reports => Survey(host, reports));
    }

    /// <summary>What a leader would see at this moment.</summary>
    public ObservedCluster Observe(MemberHost leader)
        => Observed(leader, world.Hosts.Where(leader.Reaches).ToDictionary(host => host.Node, Report));

    private static bool IsInGroup(MemberHost host, RaftNode leader)
        => host.Raft is { } own && own.Log.Membership.Contains(own.Id) && leader.Log.Membership.Contains(own.Id);

    private static ObservedNode Report(MemberHost host) => new(host.View(), []);

    private ObservedCluster Observed(MemberHost leader, Dictionary<uint, ObservedNode> nodes)
    {
        var seen = new ObservedCluster(nodes[leader.Node].Replica!, nodes) { Ring = world.Ring, Disks = [.. world.Disks.Values] };
        return bug == ReconcilerBug.DeadHostKeepsReplica
            ? seen
            : seen with { Dead = leader.Dead.Update(world.Wanted, seen, TimeSpan.FromMilliseconds(100L * world.Now)) };
    }

    private void Ask<T>(MemberHost host, int afterTicks, Func<MemberHost, T> report, Action<Dictionary<uint, T>> decide)
    {
        Dictionary<uint, T> nodes = new() { [host.Node] = report(host) };
        int lasts = world.Delay();
        foreach (MemberHost other in world.Hosts.Where(other => other != host))
        {
            world.After(afterTicks + world.Random.Next(lasts + 1), () =>
            {
                if (host.Reaches(other) && world.Wanted.Find(other.Node) is not null)
                    nodes[other.Node] = report(other);
            });
        }

        Later(host, afterTicks + lasts, () => decide(nodes));
    }

    private void Later(MemberHost host, int ticks, Action action)
    {
        (int run, host.IsBusy) = (host.Run, true);
        world.After(ticks, () =>
        {
            if (host.Run != run)
                return;
            host.IsBusy = false;
            action();
        });
    }

    private void Survey(MemberHost host, Dictionary<uint, NodeReport> reports)
    {
        RaftNode raft = host.Raft!;
        var own = new RaftStatus
        {
            Id = raft.Id,
            Leader = raft.Leader == ReplicaId.None ? null : raft.Leader.Node,
            Term = raft.Term,
            LastTerm = raft.Log.LastTerm,
            LastIndex = raft.Log.LastIndex,
            Members = raft.Log.Membership,
            HasForgotten = raft.HasForgotten,
        };
        uint[] asked = [.. (host.OutdatedReplicaHosts ?? world.ReplicaHosts).Where(node => node != host.Node)];
        var survey = new MirrorSurvey(own, asked, [.. reports.Values.Where(report => asked.Contains(report.Node))]);
        if (survey.IsStale)
        {
            world.Note("stale mirror refused", host.Node);
            host.Fail(ReplicaFault.Damaged);
        }
        else if ((bug == ReconcilerBug.StaleMirrorVotes ? default(VoteFloor) : survey.Floor) is { } floor)
        {
            world.Trace.Add($"{world.Now}: node {host.Node} rejoins at {floor}");
            raft.Rejoin(floor);
        }
    }

    private void Repair(MemberHost host, Dictionary<uint, ObservedNode> nodes)
    {
        if (!Reconciler.MayQuarantine(host.View()!, nodes.Values.Select(node => node.Replica).OfType<ReplicaView>())
            && bug != ReconcilerBug.QuarantineWithoutQuorum)
        {
            world.Seen.Add("quarantine refused");
            return;
        }

        world.Note("quarantine", host.Node);
        host.Files = bug == ReconcilerBug.NewReplicaKeepsItsVote && host.Files is { } old ? old with { Journal = [] } : null;
        host.Fault = ReplicaFault.None;
        world.Start(host);
    }

    private void Reconcile(MemberHost host, Dictionary<uint, ObservedNode> nodes)
    {
        // The definition is read through the quorum.
        if (world.Leader is not { } leader || !host.Reaches(leader))
            return;
        ObservedCluster observed = Observed(host, nodes);
        ReconcileStep[] plan = [.. Plant(Reconciler.Plan(world.Wanted, observed), observed)];
        Later(host, world.Delay(), () => _ = Array.Exists(plan, step => Take(host, step, observed)));
    }

    private IEnumerable<ReconcileStep> Plant(IEnumerable<ReconcileStep> plan, ObservedCluster observed) => bug switch
    {
        ReconcilerBug.StaleLearnerKept => plan.Where(step => step is not ReconcileStep.ChangeGroup
        { Change: { Step: MembershipStep.Remove } change } || observed.Members.IsVoter(change.Replica)),
        ReconcilerBug.VoterRemovedFirst => observed.Members.Voters.Where(one => world.Wanted.Find(one.Node)?.IsLeaving == true)
            .Select(voter => new ReconcileStep.ChangeGroup(new(MembershipStep.Remove, voter, true), "planted")).Concat(plan),
        _ => plan,
    };

    // Like a real node, a deposed leader forwards its step to the next one.
    private bool Take(MemberHost host, ReconcileStep step, ObservedCluster observed)
    {
        MemberHost target = world.Leader is { } leader && host.Reaches(leader) ? leader : host;
        if (step is ReconcileStep.Wait)
            return false;
        if (step is not ReconcileStep.ChangeGroup { Change: var change })
        {
            world.Propose(target, () => Apply(step, observed));
            return true;
        }

        Membership before = target.Raft!.Log.Membership;
        if (target.Raft.Change(change, out ulong index).Outcome != ChangeOutcome.Done || index == 0)
            return false;
        world.Trace.Add($"{world.Now}: {step.Text} (from {host.Node}): {target.Raft.Log.Membership}");
        if (target != host || observed.Nodes.Any(node => node.Value.Replica?.Works != world[node.Key].View()?.Works))
            world.Note("step from a stale observation", step.Node);
        if (change.Step == MembershipStep.Remove)
            NoteRemoval(change.Replica, before, observed);
        return true;
    }

    private void NoteRemoval(ReplicaId replica, Membership before, ObservedCluster observed)
    {
        bool isReplaced = world[replica.Node].Files?.Id != replica;
        Check(!before.IsVoter(replica) || isReplaced || before.Voters.Length > 3, $"{replica} left before its successor voted");
        world.Note(world.Wanted.Find(replica.Node) switch
        {
            _ when !before.IsVoter(replica) => "learner removed",
            { IsLeaving: true } => "leaving voter removed",
            _ when observed.Dead.Contains(replica.Node) => "dead voter moved",
            _ => isReplaced ? "voter replaced" : "working voter moved",
        }, replica.Node);
    }

    private void Apply(ReconcileStep step, ObservedCluster observed)
    {
        world.Trace.Add($"{world.Now}: {step.Text}");
        switch (step)
        {
            case ReconcileStep.AssignReplica assign:
                world.Wanted = world.Wanted.With(step.Node, node => node with { HasReplica = assign.HasReplica });
                break;
            case ReconcileStep.ChangeRing change when world.Ring.Epoch == observed.Ring.Epoch:
                foreach (uint id in world.Ring.Members.Except(change.Members).Select(disk => disk.StorageId))
                    world.Disks[id] = world.Disks[id] with { State = StorageState.StorageDraining };
                world.Ring = new RingRow { Epoch = world.Ring.Epoch + 1, DataShards = 1, Members = { change.Members } };
                break;
            case ReconcileStep.RemoveDisk remove when world.Ring.Members.All(disk => disk.StorageId != remove.Disk):
                Check(observed.Disks.Single(disk => disk.Id == remove.Disk).Shards == 0, "a disk with shards is removed");
                world.Disks[remove.Disk] = world.Disks[remove.Disk] with { State = StorageState.StorageRemoved };
                break;
            case ReconcileStep.Forget when world.Wanted.Find(step.Node) is { IsLeaving: true }:
                world.Wanted = world.Wanted with { Nodes = [.. world.Wanted.Nodes.Where(node => node.Node != step.Node)] };
                world.Note(world[step.Node].IsGone ? "dead host removed" : "host removed", step.Node);
                break;
        }
    }
}
