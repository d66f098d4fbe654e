using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Who has proposed a command.</summary>
internal enum Cause
{
    Client,
    Lifecycle,

    /// <summary>The production code of streams and sites.</summary>
    Link,
}

/// <summary>A command that was applied, and the versions that it has changed.</summary>
internal sealed record Applied(SimCluster Cluster, Command Command, Cause Cause, CommandResult Result, List<SlotChange> Changes);

/// <summary>A cluster without Raft and shards: one real state machine, and two nodes that use it.</summary>
internal sealed class SimCluster : IDisposable
{
    private static readonly OrderedKvOptions NoLog = new(WriteAheadLog: false);

    private readonly ReplicationWorld _world;
    private WatchedKv _database = new(new MemoryKvFactory().Open("/state", NoLog));
    private MetadataStore _rows;
    private CancellationTokenSource _term = new();
    private long _latestMs;

    public SimCluster(ReplicationWorld world, string name)
    {
        (_world, Name, Bytes, _rows) = (world, name, new MemoryBytes(name), new MetadataStore(_database));
        Nodes = [new(world, this), new(world, this)];
        Ledger = new Ledger(this);
        ByteString id = ByteString.CopyFrom(SHA256.HashData(Bytes.Key.Span), 0, 16);
        var ring =
            new RingRow { DataShards = 1, Members = { new RingMember { StorageId = 1, Node = 1, Host = name, Weight = 1 } } };
        Must(new Command { InitCluster = new InitCluster { ClusterId = id, Region = "r", Ring = ring, KeyFingerprint = id } });
        for (uint level = 2; level <= FeatureLevels.Max; level++)
            Must(new Command { RaiseLevel = new RaiseLevel { Level = level, Origin = StampClock.NewOrigin() } });
    }

    /// <summary>A clone from a snapshot. It shares the stored bytes.</summary>
    public SimCluster(SimCluster original, IKvView snapshot)
    {
        (_world, Name, Bytes, Original) = (original._world, $"clone of {original.Name}", original.Bytes, original);
        (_rows, Nodes, Ledger) = (Load(snapshot), [new(_world, this), new(_world, this)], new Ledger(this));
        Jobs = original.Jobs;
    }

    /// <summary>Null unless this is a clone.</summary>
    public SimCluster? Original { get; }

    /// <summary>True from a rollback until either cluster has had the chance to notice it.</summary>
    public bool IsSecretlyBehind { get; set; }

    /// <summary>Counts them. No connection survives one.</summary>
    public int Rollbacks { get; private set; }

    public string Name { get; }

    public MemoryBytes Bytes { get; }

    public Ledger Ledger { get; }

    /// <summary>The first one leads.</summary>
    public SimNode[] Nodes { get; }

    public SimNode AnyNode => _world.Random.Pick(Nodes);

    /// <summary>How wrong the clocks of all nodes are.</summary>
    public long OffsetMs { get; set; }

    /// <summary>The latest time that any clock of this cluster has shown. T is judged by it.</summary>
    public long LatestMs => Math.Max(OwnLatestMs, Twin?.OwnLatestMs ?? 0);

    /// <summary>The other site. After a switch T comes from its clocks, so they count too.</summary>
    public SimCluster? Twin { get; set; }

    public int Restores { get; private set; }

    /// <summary>The jobs that a node runs while it leads.</summary>
    public Func<SimNode, IEnumerable<Job>> Jobs { get; set; } = _ => [];

    /// <summary>Judges each command.</summary>
    public Action<Applied> Observe { get; set; } = _ => { };

    /// <summary>The rows as they are now.</summary>
    public MetadataReader Rows => new(_rows.View());

    private long OwnLatestMs => Saw(Math.Max(_latestMs, Math.Max(Nodes[0].NowMs, Nodes[1].NowMs)));

    public long Saw(long ms)
    {
        _latestMs = Math.Max(_latestMs, ms);
        return ms;
    }

    public QueryResult Answer(Query query) => _rows.Answer(query);

    public CommandResult Apply(Command command, Cause cause = Cause.Client)
    {
        // A command is applied a moment after its gateway has read the clock.
        if (command.TimeMs == 0)
            command.TimeMs = Saw(AnyNode.NowMs) - _world.Random.Next(50);
        command.FeatureLevel = CommandLevel.Of(command);
        byte[] entry = command.ToByteArray();
        CommandResult result = _rows.Apply([new MetadataEntry(_rows.AppliedIndex + 1, _rows.AppliedTerm + 1, entry)])[0];
        _world.Digest.Add(entry);
        _world.Trace(() => $"{Name} #{result.Index} {cause} {Brief.Of(command)} => {Brief.Of(result)}");
        try
        {
            Observe(new Applied(this, command, cause, result, Ledger.Record(_database.Last, cause)));
        }
        catch (InvariantException violation)
        {
            _world.Fail(violation);
        }

        return result;
    }

    public CommandResult Must(Command command)
    {
        CommandResult result = Apply(command);
        InvariantException.Check(
            result.Code == ResultCode.ResultOk, $"{command.OpCase} at {Name}: {result.Code} {result.Message}");
        return result;
    }

    public void ChangeSite(ChangeSite step) => Must(new Command { ChangeSite = new(step) { Era = Rows.Site()!.Era } });

    /// <summary>The first node begins to lead. The leader before it learns that so much later.</summary>
    public void Lead(int overlapMs = 0)
    {
        _world.Clock.After(overlapMs, _term.Cancel);
        _term = new CancellationTokenSource();
        foreach (Job job in Jobs(Nodes[0]))
            _world.Watch(Nodes[0].RunAsync(job, _term.Token));
    }

    public void Crash(int node)
    {
        Nodes[node].Alive = false;
        Nodes[node] = new SimNode(_world, this) { OffsetMs = Nodes[node].OffsetMs };
        if (node != 0)
            return;

        // A dead process cancels nothing.
        _term = new CancellationTokenSource();
        Lead();
    }

    /// <summary>Takes a backup, and returns what restores it.</summary>
    public Action Backup()
    {
        (IKvView view, Action rollBack) = (_rows.View(), Ledger.Backup());
        return () =>
        {
            var databases = new MemoryKvFactory();

            // The seed waits for the thread of its journal, so that thread changes nothing in the order of the run.
            using (ExecutionContext.SuppressFlow())
            using (var source = new SnapshotSource(view, () => { }, _ => { }))
                ReplicaSeed.Make(new MemoryDisk(), databases, "/replica", 1, source, Nodes[0].NowMs);
            _rows.Dispose();
            _database = new WatchedKv(databases.Open(Path.Combine(ReplicaFolder.StateOf("/replica"), "state-1"), NoLog));
            _rows = new MetadataStore(_database);
            Restores++;
            rollBack();
            Crash(1);
            Crash(0);
        };
    }

    /// <summary>Takes a snapshot of all machines, and returns what rolls back to it.</summary>
    public Action Snapshot()
    {
        (IKvView view, Action rollBack) = (_rows.View(), Ledger.Backup());
        return () =>
        {
            _rows.Dispose();
            (_rows, IsSecretlyBehind, Rollbacks) = (Load(view), true, Rollbacks + 1);
            Restores++;
            rollBack();
            Crash(1);
            Crash(0);
        };
    }

    /// <summary>What <c>s3d admin recovery resume</c> does about the hold.</summary>
    public void ReleaseHold()
    {
        if (HoldRows.Read(Rows).PausesJobs)
            Must(SafetyHolds.Release(SafetyHolds.JobsName));
    }

    public void Dispose()
    {
        _rows.Dispose();
        _database.Dispose();
        _term.Dispose();
    }

    private MetadataStore Load(IKvView view)
    {
        var batch = new KvBatch();
        using IKvCursor cursor = view.Cursor();
        for (cursor.Seek([]); cursor.Valid; cursor.Next())
            batch.Put(cursor.Key.ToArray(), cursor.Value.ToArray());
        _database = new WatchedKv(new MemoryKvFactory().Open("/state", NoLog));
        _database.Write(batch, sync: false);
        return new MetadataStore(_database);
    }
}
