using Predastore.Simulation.Tests.Store;

namespace Predastore.Simulation.Tests.Goals;

/// <summary>What happens to one host.</summary>
internal enum Outage
{
    Kill,
    PowerLoss,
    Freeze,
    Isolation,
    CannotSend,
    CannotReceive,
    OneLink,
    DataPort,
    PeerPort,
    FlappingLinks,
    SlowLinks,
    KillOfAll,
}

/// <summary>
/// Clients write through every host while one of them fails and returns. Clocks are exact, all timeouts are those of production,
/// and each step of the recovery must meet its goal.
/// </summary>
internal sealed class OutageSimulation(ulong seed, GoalTimes goals) : CalmStore(LayoutOf(seed))
{
    // Long enough for a second stall: a failed disk is avoided for 10 seconds.
    private const int OutageMs = 24_000, FlapMs = 1_500;

    private static readonly Outage[] Outages = Enum.GetValues<Outage>();

    private readonly Outage _outage = Outages[seed % (ulong)Outages.Length];
    private readonly bool _hitsLeader = seed / (ulong)Outages.Length % 2 == 0;
    private readonly List<SteadyWriter> _writers = [];

    protected override void Play()
    {
        CreateCluster();

        // An idle group sends fewer heartbeats, so it notices a failure later.
        bool isIdle = _workRandom.Chance(300);
        if (!isIdle)
            StartWriters();
        RunUntil(Clock.Now + 2_000 + _troubleRandom.Next(1_000));
        if (isIdle)
            StartWriters();

        SimHost victim = _troubleRandom.Pick([.. Hosts.Where(host => (host.Node == Leader) == _hitsLeader)]);
        Note($"{_outage} of node {victim.Node}, the leader is {Leader}");
        Action repair = Begin(victim);
        if (_outage != Outage.KillOfAll)
            CheckOthers(victim);

        (long repairedAt, ulong applied) = (Clock.Now, Newest()?.Applied ?? 0);
        repair();
        StartWriters();
        bool restarts = _outage is Outage.Kill or Outage.PowerLoss or Outage.KillOfAll;
        goals.Await($"{_outage}: every host serves again", Clock, repairedAt, restarts ? 15 : 30,
            () => _writers.TrueForAll(writer => writer.ServedFrom > repairedAt) && Processes.All(IsWhole));

        bool IsWhole(SimProcess process) => (process.Replica is null || process.Replica.Applied >= applied)
            && Hosts.SelectMany(host => host.StorageIds).All(process.Topology.IsStorageUsable);
    }

    private static ClusterSettings LayoutOf(ulong seed)
    {
        (int nodes, int replicas, int parity) = new SimRandom(seed).Pick([(3, 3, 1), (3, 3, 1), (4, 3, 1), (5, 5, 2)]);
        return Layout(seed, nodes, disks: 1, parity) with { Replicas = replicas, IsTimed = true };
    }

    private void StartWriters()
    {
        _writers.RemoveAll(writer => !writer.Gateway.Alive);
        foreach (SimProcess gateway in Processes.Except(_writers.Select(writer => writer.Gateway)).ToArray())
        {
            SteadyWriter[] both = [new(this, gateway, hasShards: false), new(this, gateway, hasShards: true)];
            Array.ForEach(both, writer => writer.Start());
            _writers.AddRange(both);
        }
    }

    // Returns the repair.
    private Action Begin(SimHost victim)
    {
        uint node = victim.Node;
        uint[] others = [.. Hosts.Select(host => host.Node).Where(other => other != node)];
        switch (_outage)
        {
            case Outage.Kill or Outage.PowerLoss or Outage.KillOfAll:
                foreach (SimHost host in _outage == Outage.KillOfAll ? Hosts : [victim])
                    Kill(host, reset: _outage != Outage.PowerLoss, losePower: true);

                // The system closes the connections of a killed process, and its peers see that at once.
                SimProcess[] told = _outage == Outage.Kill ? [.. Processes] : [];
                Array.ForEach(told, process => process.Topology.Lost(node));
                return () =>
                {
                    Hosts.ForEach(Start);
                    Array.ForEach(told, process => process.Topology.Found(node));
                };
            case Outage.Freeze:
                victim.Process!.Freeze();
                return victim.Process.Thaw;
            case Outage.CannotSend:
                Array.ForEach(others, other => Network.Cut(node, other));
                break;
            case Outage.CannotReceive:
                Array.ForEach(others, other => Network.Cut(other, node));
                break;
            case Outage.DataPort or Outage.PeerPort:
                BothWays(others, (from, to) => Network.Block(from, to, _outage == Outage.DataPort ? Port.Data : Port.Peer));
                break;
            case Outage.FlappingLinks:
                for (int at = 0; at < OutageMs; at += 2 * FlapMs)
                {
                    Clock.After(at, () => BothWays(others, Network.Cut));
                    Clock.After(at + FlapMs, Network.Join);
                }

                break;
            case Outage.SlowLinks:
                BothWays(others, (from, to) => Network.Clog(from, to, 50));
                break;
            default:
                BothWays(_outage == Outage.OneLink ? [_troubleRandom.Pick(others)] : others, Network.Cut);
                break;
        }

        return Network.Join;

        void BothWays(uint[] peers, Action<uint, uint> change) => Array.ForEach(peers, peer =>
        {
            change(node, peer);
            change(peer, node);
        });
    }

    private void CheckOthers(SimHost victim)
    {
        long begunAt = Clock.Now;
        if (_hitsLeader && _outage is Outage.Kill or Outage.PowerLoss or Outage.Freeze or Outage.Isolation or Outage.SlowLinks)
        {
            goals.Await($"{_outage}: another node leads", Clock, begunAt, _outage == Outage.SlowLinks ? 10 : 3,
                () => Leader is { } leader && leader != victim.Node);
        }

        RunUntil(begunAt + OutageMs);
        foreach (SteadyWriter writer in _writers.Where(writer => writer.Gateway.Host != victim))
        {
            string writes = $"{_outage}: writes {(writer.HasShards ? "with" : "without")} shards";

            // The longer goal is for writes that may wait for the silent host: for its shard, its replica, or as their leader.
            bool mayWait = _outage != Outage.Kill && (writer.HasShards || writer.Gateway.Replica is null
                || _outage is Outage.OneLink or Outage.PeerPort || (_outage == Outage.CannotReceive && _hitsLeader));
            goals.Check($"{writes} resume", writer.LongestGapMs, mayWait ? 10 : 5);

            // Flapping links are many faults.
            long stalledMs = Math.Max(0, writer.StalledUntil - begunAt);
            if (_outage != Outage.FlappingLinks)
                goals.Check($"{writes} end their last stall", stalledMs, _outage == Outage.Kill ? 5 : 10);
        }
    }
}
