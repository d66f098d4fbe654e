using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>
/// A single server or a cluster whose <see cref="SimOperator"/> restores, rolls back and clones it. In between a client
/// works, machines crash and links are cut. The <see cref="LastCopyLedger"/> watches the disks throughout.
/// </summary>
internal sealed class RecoverySimulation : SimWorld
{
    private const int WaitMsMax = 120_000, RequestMs = 400, RetryMs = 200;

    private readonly RecoveryPlan _plan;
    private readonly SortedDictionary<uint, RecoveryNode> _nodes = [];
    private long _skippedMs;
    private bool _acceptsOlderMetadata, _mayRefuse, _wasRefused;

    private RecoverySimulation(RecoveryPlan plan)
        : base(plan.Store)
    {
        (_plan, Oracles) = (plan, null);
        Ledger = new LastCopyLedger(this);
        Client = new RecoveryClient(this, _workRandom);
    }

    /// <summary>A clone has a ledger of its own while it runs.</summary>
    public LastCopyLedger Ledger { get; set; }

    public RecoveryClient Client { get; }

    /// <summary>The time that a right clock shows.</summary>
    public long TrueTimeMs => ProcessTime.Start.ToUnixTimeMilliseconds() + Clock.Now + _skippedMs;

    public QueryResult Cluster => Peek(new Query { GetCluster = new GetCluster() });

    private bool IsReady => _nodes.Values.All(node => node.IsReady) && Newest()!.Applied >= KnownTo;

    /// <summary>Runs a plan to its end.</summary>
    /// <exception cref="InvariantException">Something did not hold.</exception>
    public static (ulong Digest, int Writes) Run(RecoveryPlan plan)
    {
        using var simulation = new RecoverySimulation(plan);
        simulation.Run();
        return (simulation.Digest.Value, simulation.Ledger.Count);
    }

    public QueryResult Peek(Query query) => Newest()!.Machine.Peek(query);

    /// <summary>Switches all machines off, until no message is under way.</summary>
    public void Stop()
    {
        Hosts.ForEach(SwitchOff);
        RunUntil(Clock.Now + 5_000);
    }

    public void SwitchOff(SimHost host)
    {
        host.AwayUntil = long.MaxValue;
        Kill(host, reset: true, losePower: true);
    }

    /// <summary>Starts all nodes, which must not refuse.</summary>
    public void Start(bool acceptOlderMetadata = false)
    {
        _acceptsOlderMetadata = acceptOlderMetadata;
        foreach (SimHost host in Hosts)
        {
            host.AwayUntil = 0;
            Start(host);
            if (Settings.Troubles.Contains(Trouble.CrashInWrite) && _troubleRandom.Chance(200))
                CrashSoon(host);
        }

        Await("the start", () => _wasRefused || IsReady);
        Hosts.ForEach(host => host.Power.Restore());
        _acceptsOlderMetadata = false;
    }

    /// <summary>Starts all nodes. If one refuses, the others run for a while, and then the store is stopped.</summary>
    public bool TryStart()
    {
        _mayRefuse = true;
        Start();
        bool started = !_wasRefused;
        if (!started)
        {
            RunUntil(Clock.Now + Settings.MaintenanceMs);
            Stop();
        }

        (_mayRefuse, _wasRefused) = (false, false);
        return started;
    }

    /// <summary>Lets time pass while the store is stopped.</summary>
    public void Skip(long milliseconds)
    {
        _skippedMs += milliseconds;
        Hosts.ForEach(host => host.ClockOffsetMs += milliseconds);
    }

    /// <summary>The client works amid ordinary faults, which must raise no alarm.</summary>
    public void Work()
    {
        QueryResult before = Cluster;
        Network.Calm = false;
        for (long end = Clock.Now + Settings.TroubledMs; Clock.Now < end; RunUntil(Clock.Now + _workRandom.Next(2 * RequestMs)))
        {
            if (Settings.Troubles.Count > 0 && _troubleRandom.Next(Settings.TroubleMs) < RequestMs)
                Disturb(_troubleRandom.Pick(Settings.Troubles), _troubleRandom.Pick(Hosts));
            if (_nodes[_workRandom.Pick(Hosts).Node] is { IsReady: true } node)
                _ = GuardAsync(Client.OperateAsync(node.Process));
        }

        Network.Heal();
        Hosts.ForEach(host => host.Power.Restore());
        Await("the restart", () => IsReady);
        Complete("a write", Client.PutAsync);
        InvariantException.Check(
            Cluster.Counters.Origin == before.Counters.Origin && Cluster.Holds.Equals(before.Holds),
            $"false alarm: {Cluster.Holds}");
    }

    /// <summary>Reads every write that the current metadata must know.</summary>
    public void ReadAll()
    {
        foreach (AcknowledgedWrite write in Ledger.Known.FindAll(Ledger.MustKeep))
        {
            Complete(
                $"the read of {write}",
                gate => Ledger.NeedsOtherMetadata(write) ? Task.CompletedTask : Client.ReadAsync(gate, write));
        }
    }

    /// <summary>Runs the command of an administrator, which must succeed.</summary>
    public void Execute(Command command) => Complete($"{command.OpCase}", async gate =>
    {
        CommandResult result = command.InitCluster is null && command.RaiseLevel is null
            ? await gate.Store.ExecuteAsync(command.Clone(), CancellationToken.None)
            : await gate.Maintenance.ProposeAsync(command.Clone(), CancellationToken.None);
        InvariantException.Check(result.Code == ResultCode.ResultOk, $"{command.OpCase} got {result.Code} {result.Message}");
    });

    /// <summary>Runs the store until a condition holds, and fails if that takes too long.</summary>
    public void Await(string what, Func<bool> condition)
    {
        for (long end = Clock.Now + WaitMsMax; !condition(); RunUntil(Clock.Now + RetryMs))
            InvariantException.Check(Clock.Now < end, $"{what} did not succeed");
    }

    /// <summary>The stopped store has got other metadata, which knows these writes.</summary>
    public void ObserveMetadata(IEnumerable<AcknowledgedWrite> known) => (Ledger.Known, KnownTo) = ([.. known], 0);

    public void ObserveRefusal(SimHost host, string reason)
    {
        InvariantException.Check(_mayRefuse, $"false alarm: {reason}");
        Note($"node {host.Node} refuses to start");
        _wasRefused = true;
        SwitchOff(host);
    }

    public override IEnumerable<uint> DisksToOpen(SimHost host) => [];

    public override void ObserveApply(SimReplica replica, CommittedEntry entry, ReadOnlySpan<byte> result)
    {
        Digest.Add(result);
        if (entry.IsCommand && CommandResult.Parser.ParseFrom(result).Code == ResultCode.ResultOk)
            Ledger.Observe(Command.Parser.ParseFrom(entry.Command.Span));
    }

    public override void CheckKept(uint storageId, SegmentStore store) => Ledger.Check(storageId, store);

    public override void Keep(uint storageId, SegmentStore store, ShardKey shard, Guid attempt, UInt128 digest)
        => Ledger.AddShard(storageId, shard, digest);

    public override IReadOnlyList<DeleteOutcome> Delete(uint storageId, SegmentStore store, IReadOnlyList<ShardToDelete> shards)
    {
        IReadOnlyList<DeleteOutcome> outcomes = store.Delete(shards);
        Ledger.Check(storageId, store);
        return outcomes;
    }

    protected override void ObserveStart(SimProcess process)
    {
        RecoveryNode node = _nodes[process.Node] = new RecoveryNode(this, process, _acceptsOlderMetadata);
        process.After(1, () => _ = GuardAsync(node.StartAsync()));
    }

    protected override void Play()
    {
        Hosts.ForEach(host => host.ReplicaDisk.CreateDurableDirectory(SimHost.ReplicaPath));
        Hosts.ForEach(Start);
        Await("the first election", () => Newest()!.Applied > 0);
        Execute(InitCommand());
        for (uint level = 2; level <= FeatureLevels.Max; level++)
            Execute(new Command { RaiseLevel = new RaiseLevel { Level = level, Origin = StampClock.NewOrigin() } });
        Await("the first start", () => IsReady && Hosts.All(host => host.Process!.Cluster.Current!.Counters.Clock is not null));
        Client.CreateBuckets();
        new SimOperator(this, _troubleRandom).Run(_plan.Actions);
    }

    // Repeats a request until it has succeeded.
    private void Complete(string what, Func<SimProcess, Task> request) => Await(what, () =>
    {
        Task attempt = request(_workRandom.Pick(Hosts).Process!);
        Task ended = GuardAsync(attempt);
        RunUntil(Clock.Now + WaitMsMax, () => ended.IsCompleted);
        if (attempt.Exception?.InnerException is { } error)
            Note($"{what} failed: {error.Message}");
        return attempt.IsCompletedSuccessfully;
    });

    private void CrashSoon(SimHost host) => host.Power.CrashAt(host.Power.Steps + 1 + _troubleRandom.Next(60));

    private void Disturb(Trouble trouble, SimHost host)
    {
        if (trouble == Trouble.CrashInWrite)
            CrashSoon(host);
        foreach (SimHost other in Hosts)
        {
            if (trouble == Trouble.Partition && other != host)
            {
                Network.Cut(host.Node, other.Node);
                Network.Cut(other.Node, host.Node);
            }
            else if (other.Process is { } process && (trouble == Trouble.CrashAll || (trouble == Trouble.Crash && other == host)))
            {
                RestartSoon(process);
            }
        }
    }
}
