using System.Globalization;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Store.Drives;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// The machines, network and virtual clock of a simulated store. A subclass decides what happens to them, and checks the outcome.
/// </summary>
internal abstract class SimWorld : IDisposable
{
    /// <summary>Disk of the healed cluster: a slower one would only measure how long a backlog takes.</summary>
    private const int HealedDiskMs = 3;

    private readonly SimRandom _diskRandom;
    protected readonly SimRandom _workRandom;
    protected readonly SimRandom _troubleRandom;
    private readonly List<string> _log = [];
    private int _lives;
    protected bool _healed;
    private Exception? _violation;

    protected SimWorld(ClusterSettings settings)
    {
        Settings = settings;
        SimRandom root = new(settings.Seed);
        (_diskRandom, _workRandom, _troubleRandom, ClockRandom) =
            (new(root.Next()), new(root.Next()), new(root.Next()), new(root.Next()));
        Digest = new Digest(() => Clock.Now);
        AnswerOptions.SetInline(true);
        Entropy.Seed(new Random((int)(new SimRandom(~settings.Seed).Next() >> 33)));
        TransferArrays.Renew();
        Planted.Set(Enum.TryParse(settings.Bug, out PlantedBug bug) ? bug : PlantedBug.None);
        Masters = new MasterKeys(new MasterKey(Enumerable.Range(1, 32).Select(i => (byte)i).ToArray()));
        Network = new SimNetwork(Clock, new SimRandom(root.Next()), settings, Digest) { Running = node => _byNode[node].Process };
        Raft = new RaftSettings
        {
            MessageBytesMax = settings.MessageBytesMax,
            AppliedBytesMax = settings.MessageBytesMax,
            BulkEntriesMax = 1,
            InflightMax = settings.InflightMax,
            Fault = RaftBug,
        };
        Oracles = new RaftOracles(id => _replicas.GetValueOrDefault(id), () => Clock.Now);
        uint storage = 1;
        for (uint node = 1; node <= settings.Nodes; node++)
        {
            var ids = new List<uint>();
            for (int i = 0; i < settings.DisksPerNode; i++)
                ids.Add(storage++);
            var host = new SimHost(node, node <= settings.Replicas, ids)
            {
                DiskMs = settings.DiskMs,
                ClockPerMille = settings.IsTimed ? 1000 : 900 + ClockRandom.Next(201),
                ClockOffsetMs = ClockRandom.Next(10_000),
            };
            Hosts.Add(host);
            _byNode[node] = host;
        }

        Founding = new Membership(Hosts.Where(h => h.HasReplica).Select(h => new ReplicaId(h.Node, 1)), []);
        Clock.AfterStep = AfterStep;
        Drive = settings.Drive is { } plan ? new BadDrive(this, plan) : null;
    }

    private readonly Dictionary<uint, SimHost> _byNode = [];
    private readonly SortedDictionary<ReplicaId, SimReplica> _replicas = [];

    public ClusterSettings Settings { get; }

    public VirtualClock Clock { get; } = new();

    public SimNetwork Network { get; }

    public List<SimHost> Hosts { get; } = [];

    public BadDrive? Drive { get; }

    public RaftSettings Raft { get; }

    /// <summary>Null if the log may be set back, which these checks would take for a bug.</summary>
    public RaftOracles? Oracles { get; protected init; }

    public SimRandom ClockRandom { get; }

    public MasterKeys Masters { get; }

    public Membership Founding { get; }

    public ByteString ClusterId { get; } =
        ByteString.CopyFrom(Guid.Parse("00112233-4455-6677-8899-aabbccddeeff").ToByteArray(bigEndian: true));

    /// <summary>Of every step, message, result and note, and of the files at the end.</summary>
    public Digest Digest { get; }

    private RaftFault RaftBug => Enum.TryParse(Settings.Bug, out RaftFault fault) ? fault : RaftFault.None;

    /// <exception cref="InvariantException">With the seed in its message.</exception>
    public void Run()
    {
        try
        {
            Play();
            DigestFiles();
        }
        catch (Exception e)
        {
            throw new InvariantException(
                $"{e.Message} at {Clock.Now} ms; {Settings}\n{Describe()}\n{(e is InvariantException ? "" : e.ToString())}");
        }
    }

    public void Dispose()
    {
        Clock.Dispose();
        AnswerOptions.SetInline(false);
        Entropy.Seed(null);
        Planted.Set(PlantedBug.None);
        Masters.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Limits of a store: small, so that segments fill, grow in steps and are compacted.</summary>
    public SegmentStoreOptions OptionsOf(SimHost host, uint storageId)
        => new(host.StoragePath(storageId), new Guid(ClusterId.Span, bigEndian: true), storageId, host.Uuids[storageId])
        {
            SegmentBytesMax = Settings.SegmentBytes,
            ExtentBytesMax = 32 << 10,
            FirstStepBytes = 8 << 10,
            StepBytesMax = 16 << 10,
            PreallocateBytes = 8 << 10,
            PunchBytesMin = 1 << 10,
            PunchesWait = storageId % 2 == 0,
            SparseSegmentsMax = storageId % 2 == 0 ? 4 : 0,
        };

    /// <summary>How long a call to a data disk takes, or without an ID a call to the disk of the replica.</summary>
    public int DiskDelay(SimHost host, uint? storageId = null)
        => _diskRandom.Exponential(_healed ? Math.Min(host.DiskMs, HealedDiskMs) : host.DiskMs)
        + (storageId is { } id ? host.ExtraDiskMs.GetValueOrDefault(id) : 0) + (Drive?.HangMs(host, storageId) ?? 0);

    /// <summary>Something is broken: the run ends after this step, wherever it was found.</summary>
    public void Fail(Exception violation) => _violation ??= violation;

    public void Note(string what)
    {
        _log.Add($"{Clock.Now} {what}");
        Digest.Add(Encoding.UTF8.GetBytes(what));
    }

    /// <summary>The highest log index that anybody was told of: whoever asks from now on has to see it.</summary>
    public ulong KnownTo { get; set; }

    /// <summary>Somebody was told of a log index.</summary>
    public void Know(ulong index) => KnownTo = Math.Max(KnownTo, index);

    /// <summary>The command that creates the cluster.</summary>
    public Command InitCommand()
    {
        var ring = new RingRow { Epoch = 1, DataShards = (uint)Settings.DataShards, ParityShards = (uint)Settings.ParityShards };
        foreach (SimHost host in Hosts)
            foreach (uint id in host.StorageIds)
                ring.Members.Add(new RingMember { StorageId = id, Node = host.Node, Host = $"h{host.Node}", Weight = 1 });
        ByteString fingerprint = ByteString.CopyFrom(new byte[16]);
        return new() { InitCluster = new() { ClusterId = ClusterId, Region = "r", Ring = ring, KeyFingerprint = fingerprint } };
    }

    /// <summary>The running replica that has applied most.</summary>
    public SimReplica? Newest() => Hosts.Select(h => h.Process?.Replica).OfType<SimReplica>().MaxBy(r => r.Applied);

    /// <summary>Fails the run if an operation throws anything but what a troubled cluster may answer.</summary>
    public async Task GuardAsync(Task operation)
    {
        try
        {
            await operation;
        }
        catch (Exception error) when (error is StoreException or IOException or OperationCanceledException or ShardException)
        {
            // The operation may or may not have taken effect.
        }
        catch (Exception error) when (error is not SimulatedCrashException)
        {
            Fail(error);
        }
    }

    /// <summary>The disks that a process opens at once, without asking the cluster.</summary>
    public virtual IEnumerable<uint> DisksToOpen(SimHost host) => host.StorageIds.Except(host.NewDisks);

    /// <summary>A replica has applied an entry.</summary>
    public abstract void ObserveApply(SimReplica replica, CommittedEntry entry, ReadOnlySpan<byte> result);

    /// <summary>A store was opened.</summary>
    public abstract void CheckKept(uint storageId, SegmentStore store);

    /// <summary>A store has acknowledged a shard.</summary>
    public abstract void Keep(uint storageId, SegmentStore store, ShardKey shard, Guid attempt, UInt128 digest);

    /// <summary>Lets a store delete shards.</summary>
    public abstract IReadOnlyList<DeleteOutcome> Delete(uint storageId, SegmentStore store, IReadOnlyList<ShardToDelete> shards);

    /// <summary>A replica has sent a request to another.</summary>
    public virtual void ObserveRequest(SimReplica replica, ulong id)
    {
    }

    /// <summary>A process has read the state of the cluster, and is about to update its view.</summary>
    public virtual void ObserveCluster(SimProcess process, QueryResult cluster)
    {
    }

    /// <summary>A process has started, and may have disks to register.</summary>
    protected abstract void ObserveStart(SimProcess process);

    /// <summary>The whole run.</summary>
    protected abstract void Play();

    private void DigestFiles()
    {
        foreach (MemoryDisk disk in Hosts.SelectMany(host => host.Disks.Values.Append(host.ReplicaDisk)))
        {
            foreach ((string path, long length) in disk.Files())
            {
                using IDiskFile file = disk.Open(path, DiskOpenMode.ReadOnly);
                byte[] bytes = new byte[length];
                Digest.Add(bytes.AsSpan(0, file.Read(0, bytes)));
            }
        }
    }

    public void RunUntil(long end, Func<bool>? condition = null) => Clock.RunUntil(end, condition);

    public void Start(SimHost host)
    {
        if (host.Process is not null || Clock.Now < host.AwayUntil)
            return;
        try
        {
            var process = new SimProcess(host, this, ++_lives);
            if (process.Replica is { } replica)
                _replicas[replica.Id] = replica;
            Note($"node {host.Node} is up");
            ObserveStart(process);
        }
        catch (SimulatedCrashException)
        {
            // Out again in the middle of its start: AfterStep sees the power.
        }
        catch (IOException error)
        {
            Note($"node {host.Node} did not start: {error.Message}");
            Kill(host, reset: true, losePower: true);
            Clock.After(500, () => Start(host));
        }
    }

    public void Kill(SimHost host, bool reset, bool losePower)
    {
        host.Process?.Die(reset);
        host.Process = null;
        if (losePower)
            host.LosePower(new Random((int)(_diskRandom.Next() >> 33)));
    }

    /// <summary>A process that can do no more is started anew, as its service manager does.</summary>
    public void RestartSoon(SimProcess process)
    {
        if (!process.Alive)
            return;
        Note($"node {process.Node} starts anew");
        SimHost host = process.Host;
        Kill(host, reset: true, losePower: true);
        Clock.After(1 + _diskRandom.Next(2_000), () => Start(host));
    }

    private void AfterStep()
    {
        Digest.Add((ulong)Clock.Steps);
        InvariantException.Check(Clock.LeftThreadAt is null, $"the simulation left its thread{Clock.LeftThreadAt}");
        if (_violation is not null)
            throw _violation is InvariantException ? _violation : new InvariantException(_violation.ToString());
        foreach (SimHost host in Hosts)
        {
            if (!host.Power.Crashed)
                continue;
            Note($"node {host.Node} lost power in an I/O");
            Kill(host, reset: _diskRandom.Chance(500), losePower: true);
            Clock.After(1 + _diskRandom.Next(_healed ? 500 : 5_000), () => Start(host));
        }
    }

    /// <summary>Carries a snapshot over the data plane: all of it, or it did not arrive.</summary>
    public void SendSnapshot(SimProcess from, ReplicaId to, RaftMessage message, IReadOnlyList<byte[]> chunks, Action<bool> ended)
    {
        byte[] head = message.ToByteArray();
        bool damaged = !_healed && Settings.Troubles.Contains(Trouble.Flip) && _troubleRandom.Chance(200);
        Clock.After(Network.Delay(from.Node, to.Node) * 3, () =>
        {
            bool delivered = false;
            if (!Network.Lost(from.Node, to.Node) && !Network.IsBlocked(from.Node, to.Node, Port.Data)
                && _byNode[to.Node].Process is { Frozen: false, Acts: true, Replica: { } replica } target)
            {
                IReadOnlyList<byte[]> arrived = damaged ? Damage(chunks) : chunks;
                try
                {
                    target.Do(() => delivered = replica.TakeSnapshot(RaftMessage.Parser.ParseFrom(head), arrived));
                }
                catch (SimulatedCrashException)
                {
                    // The power went off on the other side: the sender still hears that its stream broke.
                }

                InvariantException.Check(!damaged || !delivered, "a damaged snapshot was taken");
            }

            bool told = delivered && !Network.Lost(to.Node, from.Node);
            Clock.After(Network.Delay(to.Node, from.Node), () => from.Do(() => ended(told)));
        });
    }

    private List<byte[]> Damage(IReadOnlyList<byte[]> chunks)
    {
        List<byte[]> damaged = [.. chunks.Select(chunk => (byte[])chunk.Clone())];
        byte[] chosen = damaged[_troubleRandom.Next(damaged.Count)];
        chosen[_troubleRandom.Next(chosen.Length)] ^= (byte)(1 << _troubleRandom.Next(8));
        return damaged;
    }

    private string Describe()
    {
        var text = new StringBuilder();
        foreach (string line in (Oracles?.History ?? []).TakeLast(6).Concat(_log.TakeLast(25)))
            text.Append("  ").AppendLine(line);
        foreach (SimHost host in Hosts)
            text.Append(CultureInfo.InvariantCulture, $"  node {host.Node}: ").AppendLine(
                host.Process is { } process
                    ? (process.Frozen ? "frozen, " : "") + (process.Replica?.Describe() ?? "no replica")
                    : "down");
        return text.ToString();
    }
}
