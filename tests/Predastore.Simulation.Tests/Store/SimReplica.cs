using System.Buffers.Binary;
using Akka.Event;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// Hosts the production <see cref="ReplicaLoop"/> on virtual time, and shows the oracles what it sends, writes and applies. What the journal holds
/// survives the process.
/// </summary>
internal sealed class SimReplica : IObservedReplica, IReplicaHost, IRaftPeers
{
    private const int BootsOfLife = 1_000_000;

    private readonly SimProcess _process;
    private readonly SimWorld _simulation;
    private readonly JournalWriter _writer = new();
    private readonly IOrderedKv _journal;
    private readonly JournalFold _durable = new();
    private readonly ReplicaLoop _loop;
    private readonly bool _hasSlowApplier;
    private readonly int _tickMs;
    private readonly long[] _stageBusyUntil = new long[Enum.GetValues<ApplyStage>().Length];
    private long _sequence;
    private long _diskBusyUntil;

    public SimReplica(SimProcess process, SimWorld simulation, RaftSettings raft, ulong seed)
    {
        (_process, _simulation) = (process, simulation);
        _hasSlowApplier = seed % 2 == 0 && !simulation.Settings.IsTimed;
        Id = new ReplicaId(process.Node, 1);
        Boots = (ulong)process.Life * BootsOfLife;
        BinaryPrimitives.WriteInt64BigEndian(Nonce, process.Life);
        SimHost host = process.Host;
        host.ReplicaDisk.CreateDurableDirectory(SimHost.ReplicaPath);
        Machine = new MetadataMachine($"{SimHost.ReplicaPath}/state", host.ReplicaDisk, host.Databases);
        _journal = SyncIgnoringKv.IfPlanted(host.Databases.Open($"{SimHost.ReplicaPath}/{process.Node}/journal", new OrderedKvOptions(WriteAheadLog: true)));
        var start = new JournalFold();
        using (IKvView view = _journal.View())
        {
            foreach (JournalRecord record in new JournalReader(view).Events(RaftActor.JournalId))
            {
                start.Add(JournalEvent.Parser.ParseFrom(record.Payload));
                _durable.Add(JournalEvent.Parser.ParseFrom(record.Payload));
                _sequence = record.SequenceNr;
            }
        }

        if (_sequence == 0)
        {
            // The bootstrap has agreed on it before anybody votes.
            JournalEvent founding = host.RestoredJournal?.Clone() ?? new JournalEvent
            {
                Term = 1,
                Installed = new SnapshotMeta { Configuration = simulation.Founding.ToWire() },
            };
            Append(founding);
            start.Add(founding);
        }

        // A restore begins a group of new replicas.
        if (host.RestoredJournal is not null)
            Id = start.State.Log.Membership.Voters.Single(voter => voter.Node == process.Node);
        var settings = new RaftShellSettings(
            Id, simulation.ClusterId, simulation.Founding, () => new ReplicaStart(Boots, ReplicaStart.ProcessOf(Nonce)),
            new ObservedMachine(Machine, OnApplied), this, seed)
        {
            Core = raft,

            // The replicas of one group differ, and must reach the same rows.
            PrefetchEntriesMin = new[] { 1, 2, 2, int.MaxValue }[seed / 6 % 4],
            Copy = host.RepairSource,
            Time = process.Time,
            Compaction = new Compaction(simulation.Settings.CompactEntries, simulation.Settings.CompactTail, long.MaxValue, long.MaxValue),

            // No history, one that is soon too short, or one that has all.
            History = new HistorySettings(
                host.ReplicaDisk, SimHost.ReplicaPath, new HistoryLimits(new[] { 0, 20_000, 1 << 30 }[seed % 3], TimeSpan.FromHours(1)))
            {
                BlockBytes = 1000,
            },
            SendsTables = () => Machine.ClusterFeatureLevel >= Feature.TableSnapshots,
            KeepsMore = () => Machine.ClusterFeatureLevel >= Feature.RaftHistory,
        };
        _tickMs = (int)settings.TickInterval.TotalMilliseconds;
        Door = new RaftGroup(process.Time) { SharesLogMarks = () => Machine.ClusterFeatureLevel >= Feature.LogMarks };
        try
        {
            _loop = new ReplicaLoop(settings, Door, start, this, NoLogger.Instance);
        }
        catch (JournalDamagedException damaged)
        {
            throw new InvariantException($"{Id} cannot start: {damaged.Message}");
        }

        InvariantException.Check(
            !Node.AwaitsState || host.RepairSource is not null,
            $"{Id} starts with its machine at {Applied} and its log after {Node.Log.BaseIndex}");
        Tick();
    }

    public ReplicaId Id { get; }

    public int Life => _process.Life;

    /// <summary>Each start outcounts all earlier ones, as after many restarts, so only the log exposes an older copy.</summary>
    public ulong Boots { get; set; }

    public byte[] Nonce { get; } = new byte[16];

    public RaftNode Node => _loop.Node;

    RaftNode? IObservedReplica.Running => Node;

    public RaftState Durable => _durable.State;

    public MetadataMachine Machine { get; }

    public RaftGroup Door { get; }

    public ulong Applied => Machine.Applied.Index;

    /// <summary>A message of a peer or of this process's door.</summary>
    public void Receive(object message)
    {
        if (!_loop.Receive(message))
            throw new InvariantException($"a replica got {message.GetType().Name}");
        if (Door.Fault is { } fault && !_process.Host.IsRolledBack)
            throw new InvariantException($"false alarm of {Id}: {fault.Reason}");
        _simulation.Oracles?.Observe(this);
    }

    /// <summary>A snapshot arrives: as the data plane takes it in.</summary>
    public bool TakeSnapshot(RaftMessage message, IReadOnlyList<byte[]> chunks)
    {
        if (ReplicaId.From(message.To) != Id)
            return false;
        try
        {
            using ISnapshotSink sink = Machine.ReceiveSnapshot(new LogPosition(message.Snapshot.Index, message.Snapshot.Term));
            foreach (byte[] chunk in chunks)
                sink.Write(chunk);
            message.Snapshot.Folder = sink.Complete();
        }
        catch (InvalidDataException)
        {
            return false;
        }

        Door.Received(message);
        return true;
    }

    void IReplicaHost.Persist(JournalEvent saved, Action durable) => OnDisk(() =>
    {
        Append(saved);
        durable();
        _simulation.Oracles?.Observe(this);
    });

    void IReplicaHost.DeleteEarlierEvents()
    {
        long to = _sequence - 1;
        OnDisk(() =>
        {
            var batch = new KvBatch();
            _writer.Delete(_journal, batch, RaftActor.JournalId, to);
            if (batch.Count > 0)
                _journal.Write(batch, sync: true);
        });
    }

    void IReplicaHost.Post(object message) => _process.After(0, () => Receive(message));

    // Such work waits for the disk, so entries and snapshots arrive during a flush.
    void IReplicaHost.RunAside(Func<Task> work) => _process.After(_simulation.DiskDelay(_process.Host), () => work());

    // A slow applier lags behind the commit index, so reads, elections, snapshots and crashes meet batches in every stage.
    void IReplicaHost.RunStage(ApplyStage stage, Action work)
    {
        long now = _simulation.Clock.Now;
        int delayMs = _hasSlowApplier ? _simulation.DiskDelay(_process.Host) : 0;
        if (_hasSlowApplier && _simulation.ClockRandom.Next(100) == 0)
            delayMs += _simulation.ClockRandom.Next(8 * _tickMs);
        ref long busyUntil = ref _stageBusyUntil[(int)stage];
        busyUntil = stage == ApplyStage.Prefetch ? now + delayMs : Math.Max(busyUntil, now + delayMs);
        _process.After(busyUntil - now, work);
    }

    void IRaftPeers.Send(uint node, IMessage message)
    {
        if (message is RaftMessage raft)
            _simulation.Oracles?.ObserveSend(this, raft);
        if (((message as ReadRequest)?.Id ?? (message as ProposeRequest)?.Id) is { } request)
            _simulation.ObserveRequest(this, request);
        _simulation.Network.Send(_process, node, message);
    }

    Task<bool> IRaftPeers.SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel)
    {
        // The receiver here keeps nothing of a cut transfer, so the leader gives that snapshot up and takes a new one.
        if (snapshot is ResumableSnapshot { ReadBytes: > 0 } cut && !cut.TryResumeAt(0))
            return Task.FromResult(false);
        var chunks = new List<byte[]>();
        byte[] buffer = new byte[4096];
        for (int read; (read = snapshot.Read(buffer)) > 0;)
            chunks.Add(buffer[..read]);
        var delivered = new TaskCompletionSource<bool>();
        _simulation.SendSnapshot(_process, ReplicaId.From(message.To), message, chunks, delivered.SetResult);
        return delivered.Task;
    }

    // A single server commits and applies an entry in one step, so the oracles check that commit first.
    private void OnApplied(CommittedEntry entry, ReadOnlyMemory<byte> result)
    {
        if (Node.Log.Membership.Voters.Length == 1)
            _simulation.Oracles?.Observe(this);
        _simulation.ObserveApply(this, entry, result.Span);
    }

    private void Tick()
    {
        Receive(ReplicaLoop.Tick);
        _process.After(_tickMs - 10 + _simulation.ClockRandom.Next(21), Tick);
    }

    // No write of the journal overtakes an earlier one.
    private void OnDisk(Action write)
    {
        long now = _simulation.Clock.Now;
        _diskBusyUntil = Math.Max(_diskBusyUntil, now + _simulation.DiskDelay(_process.Host));
        _process.After(_diskBusyUntil - now, write);
    }

    private void Append(JournalEvent saved)
    {
        // Through bytes, as on disk.
        byte[] payload = saved.ToByteArray();
        JournalEvent read = JournalEvent.Parser.ParseFrom(payload);
        var batch = new KvBatch();
        _writer.Append(_journal, batch, RaftActor.JournalId, [new JournalRecord(_sequence + 1, 1, "", payload)]);
        _journal.Write(batch, sync: true);
        _sequence++;
        _durable.Add(read);
        _simulation.Oracles?.ObserveWrite(this, read);
    }

    public string Describe() => $"{Id} {Node.Role} of {Node.Leader}, term {Node.Term}, commit {Node.Commit}, applied {Applied}, log "
        + $"({Node.Log.BaseIndex}, {Node.Log.LastIndex}] persisted {Node.Log.Persisted}";
}

/// <summary>Looks into a replica from outside.</summary>
internal static class Peeking
{
    /// <summary>The answer from the rows as they stand.</summary>
    public static QueryResult Peek(this MetadataMachine machine, Query query) => machine.Answer(query, machine.Applied.Index);
}
