using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Actors.Stores;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// One life of a node: the production parts of a process, put together as <c>ClusterNode</c> does it, over virtual time, network and
/// disks. When it dies nothing of it runs any more: its timers, messages and answers are void.
/// </summary>
internal sealed class SimProcess
{
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(5);

    private readonly SimWorld _simulation;
    private readonly VirtualClock _clock;
    private readonly Queue<Action> _frozen = new();
    private readonly Dictionary<uint, long> _heard = [];
    private readonly HashSet<(ByteString Data, int Shard)> _reporting = [];

    public SimProcess(SimHost host, SimWorld simulation, int life)
    {
        (Host, _simulation, _clock, Life) = (host, simulation, simulation.Clock, life);
        host.Process = this;
        Time = new ProcessTime(this, _clock);
        Topology = new NodeTopology(
            Settings = new NodeSettings
            {
                Node = host.Node,
                Nodes = simulation.Hosts.ToDictionary(h => h.Node, h => new ControlAddress($"h{h.Node}", 1)),
                DbNodes = [.. simulation.Hosts.Where(h => h.HasReplica).Select(h => h.Node)],
                StorageNodes = simulation.Hosts.SelectMany(h => h.StorageIds.Select(id => (id, h.Node))).ToDictionary(p => p.id, p => p.Node),
                Trust = null!,
            },
            Time);
        Service = new ShardService(Time);
        Server = new ShardServer(Service, new ShardServerOptions { Time = Time });
        Client = new ShardClient(new SimTransport(this, simulation.Network, _clock), Time);
        Peers = simulation.Hosts.ToDictionary(h => h.Node, h => new Peer(h.Node, $"h{h.Node}", 2));
        Shards = new ShardAccess(host.Node, Service, Client, Topology, Peers, Time);
        foreach (uint id in simulation.DisksToOpen(host))
            Open(id);

        IMetadata? local = null;
        if (host.HasReplica)
        {
            Replica = new SimReplica(this, simulation, simulation.Raft, simulation.ClockRandom.Next());
            local = new MetadataReplica(Replica.Door, Replica.Machine);
            Endpoint = new MetadataEndpoint(local)
            {
                Refusal = () => simulation.Settings.IsTimed && Replica.Door.Status.Leader is { } leader
                    && Topology.View.Nodes[leader].IsHeardByOthers ? "another node reaches the leader" : null,
            };
        }

        var model = new SimRemoteMetadata(this, simulation.Network);
        RemoteMetadata? remote = simulation.Settings.IsTimed ? model.Production() : null;
        bool IsLocalNearest()
            => Replica?.Door.Status is { Readable: true, Leader: { } leader } && remote?.HasBetterPathTo(leader) != true;
        Metadata = new ObservedMetadata(
            new NodeMetadata(local, IsLocalNearest, remote ?? (IMetadata)model, Time), this, simulation);
        var settings = new MaintenanceSettings { RowsAtOnceIdle = 2, KeysPerCommand = 1 };
        Objects = new ObjectLayer(new ObjectLayerBase(Node, Metadata, Shards, Topology, simulation.Masters, settings, Time)
        {
            Streams = NoStreams, Fault = Report, CopiesBytesMax = ClusterSettings.CopiesBytesMax,
        });
        var keeper = new RowKeeper(Maintenance, NullLogger.Instance);
        RewriteWork rewrite = Objects.MakeRewrite(NullLogger.Instance);
        Heal = new HealWork(Maintenance, keeper, rewrite);
        Disks = new DiskHealWork(Maintenance, keeper, NullLogger.Instance);
        Rebalance = new RebalanceWork(Maintenance, keeper, rewrite);
        Conversion = new ConversionWork(Maintenance, rewrite);
        Garbage = new GarbageWork(Maintenance, NullLogger.Instance);
        Orphans = new OrphanWork(Maintenance, NullLogger.Instance);
        if (Replica is not null)
        {
            var silent = new SilentSessions(Metadata, () => Replica.Node.Role == Predastore.Actors.Raft.Core.RaftRole.Leader, Time, NullLogger.Instance);
            Every(5_000, silent.LookAsync);
        }

        Watch();
        Every(3_000, ReadClusterAsync);
        Cluster.Refresh = ReadClusterAsync;
        KeepSession(new SessionReports(Objects.SessionOf(SessionKind.SessionGate)));
        KeepSession(new SessionReports(Objects.SessionOf(SessionKind.SessionMaintenance)));
    }

    public SimHost Host { get; }

    public uint Node => Host.Node;

    public int Life { get; }

    public bool Alive { get; private set; } = true;

    public long? DiedAt { get; private set; }

    public bool Frozen { get; private set; }

    /// <summary>False once the power is off, even in the middle of a step.</summary>
    public bool Acts => Alive && !Host.Power.Crashed;

    public ProcessTime Time { get; }

    public NodeSettings Settings { get; }

    public NodeTopology Topology { get; }

    public ShardService Service { get; }

    public ShardServer Server { get; }

    public ShardClient Client { get; }

    public IReadOnlyDictionary<uint, Peer> Peers { get; }

    public ShardAccess Shards { get; }

    public List<SimStore> Stores { get; } = [];

    public List<SimStream> Streams { get; } = [];

    public SimReplica? Replica { get; }

    /// <summary>Where other processes ask the replica; null without one.</summary>
    public MetadataEndpoint? Endpoint { get; }

    /// <summary>True while a round of maintenance runs here.</summary>
    public bool Keeps { get; set; }

    public IMetadata Metadata { get; }

    public ObjectLayer Objects { get; }

    public KeyCache Keys => Objects.Keys;

    public SessionHolder Sessions => Objects.Sessions;

    public SessionHolder MaintenanceSessions => Objects.MaintenanceSessions;

    public ClusterViewHolder Cluster => Objects.Cluster;

    public Proposer Proposer => Objects.Proposer;

    public ObjectStore Store => Objects.Store;

    public MaintenanceParts Maintenance => Objects.Maintenance;

    public HealWork Heal { get; }

    public DiskHealWork Disks { get; }

    public RebalanceWork Rebalance { get; }

    public ConversionWork Conversion { get; }

    public GarbageWork Garbage { get; }

    public OrphanWork Orphans { get; }

    /// <summary>Ends when the process does.</summary>
    public TaskCompletionSource Died { get; } = new();

    /// <summary>Does something in this process: not if it is dead, and later if it is frozen.</summary>
    public void Do(Action action)
    {
        if (!Acts)
            return;
        try
        {
            if (Frozen)
                _frozen.Enqueue(action);
            else
                action();
        }
        catch (IOException) when (_simulation.Drive?.FailsReplicaOf(Host) == true)
        {
            // The error would stop the replica's actor.
            _simulation.RestartSoon(this);
        }
    }

    public void After(long milliseconds, Action action) => _clock.After(milliseconds, () => Do(action));

    public void Freeze() => Frozen = true;

    public void Thaw()
    {
        Frozen = false;
        while (!Frozen && _frozen.TryDequeue(out Action? action))
            Do(action);
    }

    /// <summary>The process is gone.</summary>
    public void Die(bool reset)
    {
        (Alive, DiedAt) = (false, _clock.Now);
        Host.Process = null;
        foreach (SimStream stream in Streams.ToArray())
            stream.OwnerDied(reset);
        _clock.After(0, () => Died.TrySetResult());
    }

    /// <summary>A message of the control plane.</summary>
    public void Receive(IMessage message) => Replica?.Receive(message);

    private void Open(uint id)
    {
        var store = new SimStore(this, _simulation, id);
        Stores.Add(store);
        Service.Serve(new StoreHandle(id, store.Store, store));
    }

    /// <summary>Opens a disk once it is registered.</summary>
    public async Task JoinAsync(uint id, Task registered)
    {
        await registered;
        Do(() =>
        {
            Host.NewDisks.Remove(id);
            try
            {
                Open(id);
            }
            catch (IOException)
            {
                _simulation.RestartSoon(this);
            }
        });
    }

    private static Akka.Streams.IMaterializer NoStreams() => throw new NotSupportedException("objects of one batch need no stream");

    // Membership as gossip would have it: late by a failure detector's time.
    private void Watch()
    {
        foreach (SimHost other in _simulation.Hosts)
        {
            bool responds = other.Process is { Frozen: false } or { Host.StallsBriefly: true };
            if (other == Host || (responds && _simulation.Network.Connects(Node, other.Node, Port.Peer)))
                _heard[other.Node] = _clock.Now;
        }

        Topology.Update(_simulation.Hosts.Select(other => Topology.Absent(other.Node) with
        {
            Up = true,
            Reachable = IsHeard(other.Node),
            IsHeardByOthers = !IsHeard(other.Node) && _simulation.Hosts.Any(third
                => third != Host && third != other && IsHeard(third.Node) && third.Process?.IsHeard(other.Node) == true),
            Uid = 1,
        }));
        After(500, Watch);
    }

    private bool IsHeard(uint node)
        => _heard.TryGetValue(node, out long heard) && _clock.Now - heard < _simulation.Settings.Timeouts.UnreachableMs;

    /// <summary>Repeats work while the process lives, one round at a time.</summary>
    public void Every(int milliseconds, Func<Task> work)
    {
        bool running = false;
        void Tick()
        {
            if (!running)
            {
                running = true;
                _ = RunAsync();
            }

            After(milliseconds, Tick);
        }

        async Task RunAsync()
        {
            try
            {
                await work();
            }
            catch (StoreException)
            {
                // Asked again at the next tick.
            }
            finally
            {
                running = false;
            }
        }

        After(1 + (Node * 7), Tick);
    }

    private async Task ReadClusterAsync()
    {
        QueryResult answer = await Metadata.QueryAsync(
            new Query { GetCluster = new GetCluster { RingHistory = 1 } }, SessionTimeout, CancellationToken.None);
        _simulation.ObserveCluster(this, answer);
        if (ClusterView.From(answer, Cluster.Current) is { } view)
            Cluster.Current = view;
    }

    private void KeepSession(SessionReports reports)
    {
        bool busy = false;
        async Task StepAsync()
        {
            if (busy || !reports.IsDue())
                return;
            busy = true;
            (Command command, WriteSession? session) = reports.Next();
            CommandResult? result = null;
            try
            {
                result = await Metadata.ProposeAsync(command, SessionTimeout, CancellationToken.None);
            }
            catch (StoreException)
            {
                reports.Fail();
            }

            busy = false;
            SessionStep? step = result is null ? null : reports.Take(session, result);
            if (step is null or SessionStep.Closed or SessionStep.Refused)
                After(step == SessionStep.Closed ? 0 : 500, () => _ = StepAsync());
        }

        void Tick()
        {
            _ = StepAsync();
            After((long)SessionActor.ReportInterval.TotalMilliseconds, Tick);
        }

        After(3, Tick);
    }

    // In the place of the reporter's channel: one report of a shard at a time, the same command.
    private void Report(ShardFault fault)
    {
        if (_reporting.Add((fault.Row.DataId, fault.Shard)))
            _ = ReportAsync(fault);
    }

    private async Task ReportAsync(ShardFault fault)
    {
        try
        {
            var queue = new QueueHeal { DataId = fault.Row.DataId, Reason = fault.Fragment < 0 ? "missing" : "damaged" };
            queue.Places.Add(new ShardPlace { Shard = (uint)fault.Shard, StorageId = fault.StorageId });
            await Proposer.RunAsync(new Command { QueueHeal = queue }, CancellationToken.None);
        }
        catch (StoreException)
        {
            // The next read that meets it reports it again.
        }
        finally
        {
            _reporting.Remove((fault.Row.DataId, fault.Shard));
        }
    }
}
