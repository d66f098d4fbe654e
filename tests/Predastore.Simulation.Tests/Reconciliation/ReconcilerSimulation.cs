using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using Predastore.Simulation.Tests.Raft;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Reconciliation;

/// <summary>One seed: two minutes of faults and changes. Then the cluster must match its definition.</summary>
internal sealed class ReconcilerSimulation
{
    // The longest crash and the wait before a repair pass without a step.
    private const int TroubleTicks = 1200, QuietTicks = 380, CalmTicksMax = 2500;

    private readonly MemberJobs _jobs;
    private readonly MemberEvents _events;

    public ReconcilerSimulation(ulong seed, ReconcilerBug bug)
    {
        World = new MemberWorld(new Random(seed.GetHashCode()));
        _jobs = new MemberJobs(World, bug);
        _events = new MemberEvents(World, _jobs, zones: World.Random.Next(4), hasMirrors: seed % 3 == 0);
        World.Wanted = World.Wanted with { HasPlacedReplicas = World.Random.Next(4) == 0 };

        // One founder is a grown single server, or a cluster after a recovery.
        int founders = World.Random.Next(4) == 0 ? 1 : 3;
        var initial = new Membership(Enumerable.Range(1, founders).Select(node => new ReplicaId((uint)node, 1)), []);
        foreach (int at in Enumerable.Range(0, 3 + World.Random.Next(3)))
        {
            MemberHost host = _events.AddHost(hasReplica: at < 3, isWitness: false);
            host.Files = at < founders ? new ReplicaFiles(initial.Voters[at], initial, []) : null;
            World.Start(host);
        }
    }

    public MemberWorld World { get; }

    public void Run()
    {
        try
        {
            for (int pace = 8 + World.Random.Next(30); World.Now < TroubleTicks; Tick())
            {
                if (World.Random.Next(pace) == 0)
                    _events.Happen();
            }

            World.IsCalm = true;
            Settle();
            if (World.Leader is not null && NeedsDeadHost())
            {
                // A working voter rightly stays while only a dead host could succeed it. The status says to remove that host.
                World.Note("removal waits for a dead host", 0);
                foreach (MemberHost dead in World.Hosts.Where(host => host.IsGone))
                    World.Wanted = World.Wanted.With(dead.Node, node => node with { IsLeaving = true });
                Settle();
            }

            CheckConverged();
        }
        catch (Exception found) when (found is InvariantException or InvalidOperationException)
        {
            throw new InvariantException($"{found.Message}\n{string.Join('\n', World.Trace.TakeLast(100))}");
        }
    }

    private bool NeedsDeadHost() => World.Wanted.Nodes.Any(node => node.IsLeaving)
        && World.Wanted.Nodes.Any(node => !node.IsLeaving && World[node.Node].IsGone)
        && World.Wanted.Nodes.Count(node => !node.IsLeaving && !World[node.Node].IsGone)
            < World.Wanted.Nodes.Count(node => node.HasReplica);

    private void Settle()
    {
        for (int quiet = 0; quiet < QuietTicks; quiet++)
        {
            int steps = World.Trace.Count;
            Tick();
            quiet = World.Trace.Count == steps ? quiet : 0;
            Check(World.Now < TroubleTicks + CalmTicksMax, "no convergence: the cluster keeps changing");
        }
    }

    private void Tick()
    {
        World.Tick();
        if (World.Now % 5 != 0)
            return;
        foreach (MemberHost host in World.Hosts)
        {
            _jobs.Run(host);
            if (World.Random.Next(2) == 0)
                World.Propose(host, MoveShards);
        }
    }

    private void MoveShards()
    {
        foreach (ObservedDisk disk in World.Disks.Values.ToArray())
        {
            bool isInRing = World.Ring.Members.Any(member => member.StorageId == disk.Id);
            World.Disks[disk.Id] = disk with { Shards = isInRing ? 8 : Math.Max(disk.Shards, 1) - 1 };
        }
    }

    private void CheckConverged()
    {
        MemberHost leader = World.Leader ?? throw new InvariantException("no convergence: the quorum is lost");
        Membership members = leader.Raft!.Log.Membership;
        WantedNode[] living = [.. World.Wanted.Nodes.Where(node => !World[node.Node].IsGone)];
        WantedNode[] voting = [.. living.Where(node => World[node.Node].Raft is { } raft && members.IsVoter(raft.Id))];
        string state = $"{members}; living {string.Join(' ', living.Select(node => $"{node.Node}{node.Zone}"))}; "
            + $"placed {World.Wanted.HasPlacedReplicas}; "
            + string.Join("; ", Reconciler.Plan(World.Wanted, _jobs.Observe(leader)).Select(step => step.Text));
        int count = World.Wanted.HasPlacedReplicas || World.Wanted.Nodes.Count < 5 ? 3 : 5;
        Expect(!World.Wanted.Nodes.Any(node => node.IsLeaving), "a removal has not finished");
        Expect(voting.Length >= Math.Min(count, living.Length), "too few voters work");
        Expect(voting.Length == members.Voters.Length || voting.Length == living.Length, "a dead voter has not moved");
        Expect(members.Learners.All(learner => World[learner.Node].IsGone), "a learner remains");
        Expect(living.All(node => node.HasReplica == voting.Contains(node)), "the replicas are not the voters");
        Expect(living.SelectMany(node => node.Disks).All(World.Ring.Members.Contains), "a disk is not in the ring");
        Expect(World.Wanted.HasPlacedReplicas
            || Zones(voting) >= Math.Min(Zones(living), count - voting.Count(node => node.IsWitness)), "a zone has no voter");
        Expect(voting.All(node => World[node.Node].Raft!.Commit + 2 >= (ulong)World.Committed.Count), "a voter lags");

        void Expect(bool holds, string otherwise) => Check(holds, $"no convergence: {otherwise}: {state}");

        static int Zones(WantedNode[] nodes) => nodes.Where(node => !node.IsWitness).DistinctBy(node => node.Zone).Count();
    }
}
