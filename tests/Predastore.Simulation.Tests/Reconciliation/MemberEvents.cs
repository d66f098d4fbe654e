using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;

namespace Predastore.Simulation.Tests.Reconciliation;

/// <summary>
/// Faults and operators. Crashes, partitions and unreadable replicas may hit any number of hosts. A fault that destroys a replica
/// occurs only while the voters can spare one, because anything else needs a recovery. Runs with mirrors lose only copies:
/// a stale mirror takes two failed drives, and a failed replica beside it would be the third.
/// </summary>
internal sealed class MemberEvents(MemberWorld world, MemberJobs jobs, int zones, bool hasMirrors)
{
    private const int HostsMax = 9;

    private int Living => world.Wanted.Nodes.Count(node => !node.IsLeaving && !world[node.Node].IsGone);

    public MemberHost AddHost(bool hasReplica, bool isWitness)
    {
        var host = new MemberHost((uint)world.Hosts.Count + 1, world.Random);
        string zone = zones == 0 ? "" : $"zone-{world.Random.Next(zones)}";
        RingMember[] disks = isWitness ? [] : [new() { StorageId = host.Node, Node = host.Node, Zone = zone, Weight = 1 }];
        world.Hosts.Add(host);
        var member = new WantedNode(host.Node, hasReplica || isWitness, disks) { IsStandIn = !hasReplica };
        world.Wanted = world.Wanted with { Nodes = [.. world.Wanted.Nodes, member] };
        if (!isWitness)
            world.Disks[host.Node] = new ObservedDisk(host.Node, host.Node, StorageState.StorageNormal, 0);
        return host;
    }

    public void Happen()
    {
        MemberHost host = world.Random.Next(4) == 0 && world.Leader is { } leader
            ? leader
            : world[world.Wanted.Nodes[world.Random.Next(world.Wanted.Nodes.Count)].Node];
        Action<MemberHost>[] events = hasMirrors
            ? [Crash, Partition, Partition, DropMirror, DropMirror, LoseOneCopy, Join, Remove]
            : [Crash, Partition, Unreadable, Destroy, Snapshot, RollBack, RollBack, Join, Remove, Cancel];
        events[world.Random.Next(events.Length)](host);
    }

    private void Crash(MemberHost host)
    {
        world.Note("crash", host.Node);
        host.Stop();
        world.After(world.Random.Next(world.Random.Next(5) == 0 ? 300 : 40), () => world.Start(host));
    }

    private void Partition(MemberHost host)
    {
        world.Note("partition", host.Node);
        world.Hosts.ForEach(one => one.Side = one == host || world.Random.Next(4) == 0 ? 1 : 0);
        world.After(world.Random.Next(80), () => world.Hosts.ForEach(one => one.Side = 0));
    }

    private void Unreadable(MemberHost host)
    {
        if (host is not { Raft: not null, Fault: ReplicaFault.None })
            return;
        world.Note("unreadable replica", host.Node);
        host.Fail(ReplicaFault.Unreadable);
        world.After(world.Random.Next(200), () =>
        {
            if (host.Fault != ReplicaFault.Unreadable)
                return;
            host.Fault = ReplicaFault.None;
            world.Start(host);
        });
    }

    private void Destroy(MemberHost host)
    {
        if (!CanSpare(host) || host.IsGone)
            return;
        switch (world.Random.Next(3))
        {
            case 0 when Living > 3:
                world.Note("dead host", host.Node);
                host.IsGone = true;
                host.Stop();
                break;
            case 1 when host.RunsReplica:
                world.Note("damaged replica", host.Node);
                host.Fail(ReplicaFault.Damaged);
                break;
            case 2 when host.RunsReplica:
                world.Note("lost replica", host.Node);
                (host.Files, host.Fault) = (null, ReplicaFault.None);
                world.Start(host);
                break;
        }
    }

    private void Snapshot(MemberHost _)
    {
        foreach (MemberHost host in world.Hosts)
        {
            if (host.Raft is not { Log.Membership: { Voters.Length: >= 3 } members } raft || raft.Commit != raft.Log.LastIndex)
                continue;
            ReplicaFiles files = host.Files!;
            host.Snapshot = files with { Journal = [.. files.Journal], OutdatedAt = raft.Commit + 5, Members = members };
        }
    }

    // Raft cannot survive a voter that forgets an entry which only a minority of the others holds.
    private void RollBack(MemberHost host)
    {
        if (host.Snapshot is not { } old || !CanSpare(host) || world.Leader?.Raft is not { } leader
            || world.Hosts.Any(other => other.Raft?.Term > leader.Term)
            || leader.Matches.Values.Any(held => held < leader.Log.LastIndex)
            || old.Members.Voters.Any(voter => WasRemovedWhileBehind(voter, leader)))
            return;
        world.Note("rolled-back replica", host.Node);
        (host.Files, host.Snapshot, host.Fault) = (old, null, ReplicaFault.RolledBack);
        world.Start(host);
    }

    // It still takes itself for a voter of the old group, and so does a snapshot of that time. The two can be its majority.
    private bool WasRemovedWhileBehind(ReplicaId voter, RaftNode leader) => !leader.Log.Membership.Contains(voter)
        && world[voter.Node] is { IsGone: false } host && host.Files?.Id == voter
        && (host.Raft?.Log.LastIndex ?? 0) + 1 < leader.Log.MembershipIndex;

    // The replica goes on without its mirror. Later the mirror's drive returns, and the other drive is lost.
    private void DropMirror(MemberHost host)
    {
        if (host.Raft is not { Abstains: false, Log.Membership: { Voters.Length: >= 3 } group } raft
            || !group.IsVoter(raft.Id))
            return;
        ReplicaFiles mirror = host.Files! with { Journal = [.. host.Files.Journal], IsUnconfirmed = true };
        uint[] replicaHosts = world.ReplicaHosts;
        world.After(world.Random.Next(world.Random.Next(2) == 0 ? 200 : 20), () =>
        {
            if (host.Raft?.Id != mirror.Id || !world.Hosts.All(IsWhole))
                return;
            world.Note(world.Leader is null ? "stale mirror during an election" : "stale mirror", host.Node);
            (host.Files, host.Fault, host.OutdatedReplicaHosts) = (mirror, ReplicaFault.StaleMirror, replicaHosts);
            world.Start(host);
            world.After(world.Random.Next(50), () => host.OutdatedReplicaHosts = null);
        });
    }

    // The remaining copy is current, but the replica cannot know that.
    private void LoseOneCopy(MemberHost host)
    {
        if (host.Raft is not { } raft || !raft.Log.Membership.IsVoter(raft.Id))
            return;
        world.Note("lost mirror", host.Node);
        host.Files = host.Files! with { IsUnconfirmed = true };
        world.Start(host);
    }

    private bool IsWhole(MemberHost host) => world.Wanted.Find(host.Node) is null || (host.Fault == ReplicaFault.None
        && host.Raft?.Log.MembershipsFrom(host.Raft.Commit).All(
            members => members.Voters.Length >= 3 && members.Voters.All(voter => world[voter.Node].Files?.Id == voter)) != false);

    private bool CanSpare(MemberHost host) => world.Leader?.Raft is { } leader && leader.Log.MembershipIndex <= leader.Commit
        && leader.Log.Membership.All.Count(replica => replica.Node == host.Node
            || world[replica.Node] is not { IsGone: false, Fault: ReplicaFault.None } other || other.Files?.Id != replica)
        <= Math.Min(1, leader.Log.Membership.LossesMax);

    private void Join(MemberHost _) => world.Propose(world.Leader, () =>
    {
        if (world.Hosts.Count == HostsMax)
            return;
        MemberHost host = AddHost(world.Random.Next(3) == 0, isWitness: world.Random.Next(8) == 0);
        world.Note(world.Wanted.Find(host.Node)!.IsWitness ? "witness joined" : "host joined", host.Node);
        world.Start(host);
    });

    private void Remove(MemberHost host)
    {
        if (world.Leader is not { } leader)
            return;
        ObservedCluster observed = jobs.Observe(leader);
        world.Propose(leader, () =>
        {
            if (Living <= (host.IsGone ? 2 : 3) || world.Wanted.Find(host.Node) is not { IsLeaving: false }
                || Reconciler.WhyNotRemove(world.Wanted, observed, host.Node, true) is not null)
                return;
            bool needsOverride = Reconciler.WhyNotRemove(world.Wanted, observed, host.Node, false) is not null;
            world.Wanted = world.Wanted.With(host.Node, node => node with { IsLeaving = true, AcceptsFewer = needsOverride });
            world.Note(host == leader ? "leader asked to leave" : "host asked to leave", host.Node);
        });
    }

    private void Cancel(MemberHost host) => world.Propose(world.Leader, () =>
    {
        if (world.Wanted.Find(host.Node) is not { IsLeaving: true } member
            || world.Disks.GetValueOrDefault(host.Node) is not { State: StorageState.StorageDraining } disk)
            return;
        world.Note("removal cancelled", host.Node);
        world.Wanted = world.Wanted.With(host.Node, node => node with { IsLeaving = false, AcceptsFewer = false });
        world.Disks[disk.Id] = disk with { State = StorageState.StorageNormal };
        world.Ring = new RingRow(world.Ring) { Epoch = world.Ring.Epoch + 1, Members = { member.Disks } };
    });
}
