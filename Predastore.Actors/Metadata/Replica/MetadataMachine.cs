using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// The state machine of one replica: the database <c>state-N</c> in its folder, snapshots out of it and into a new one. The Raft
/// replica calls <see cref="IStateMachine"/> members as that interface says; <see cref="Answer"/> and <see cref="Flush"/> run from
/// any, and a database that was replaced stays open until its last query or snapshot source is done.
/// </summary>
public sealed class MetadataMachine : IStateMachine
{
    private readonly string _root;
    private readonly IDisk _disk;
    private readonly Quarantine _quarantine;
    private readonly StateDirectories _states;
    private readonly CurrentState _current = new();

    /// <summary>A machine that is not open yet.</summary>
    /// <param name="root">The replica's folder; created if missing.</param>
    /// <param name="disk">Its files.</param>
    /// <param name="databases">Opens databases on the same disk.</param>
    /// <param name="quarantineIn">The directory that gets the quarantine; null for <paramref name="root"/>.</param>
    public MetadataMachine(string root, IDisk disk, IOrderedKvFactory databases, string? quarantineIn = null)
    {
        _quarantine = new Quarantine(disk, quarantineIn ?? root);
        _states = new StateDirectories(root, disk, databases, _quarantine);
        _root = root;
        _disk = disk;
    }

    /// <summary>Called, from any thread, when rows cannot be read any more: the replica has to open the machine anew.</summary>
    public event Action<string>? Damaged;

    /// <summary>Called, from any thread, when the disk returns an error. The rows may be intact.</summary>
    public event Action<string>? DiskFailed;

    /// <summary>Called with the reason when a state has gone into the quarantine.</summary>
    public event Action<string>? Quarantined;

    /// <summary>Called when an outbox has changed, on the thread that applies: it must return at once.</summary>
    public event Action? OutboxChanged;

    /// <inheritdoc/>
    public LogPosition Applied { get; private set; }

    /// <inheritdoc/>
    public bool IsStalled => _current.Lease.Store.IsStalled;

    /// <inheritdoc/>
    public int Scale => _current.Lease.Store.Scale;

    /// <inheritdoc cref="MetadataStore.Listeners"/>
    public BucketListeners? Listeners { get; init; }

    /// <summary>What was applied, in brief; null while the machine is closed.</summary>
    public MetadataNews? News => _current.News;

    /// <inheritdoc/>
    public string? Damage { get; private set; }

    /// <summary>Runs a stage of a batch. It may throw instead of waiting for a disk that hangs.</summary>
    internal Action<ApplyStage, Action>? Guard { get; init; }

    /// <summary>The directory name of the open state.</summary>
    internal string Name => _current.Lease.Name;

    /// <summary>The state of the last comparison that this machine has applied; null if there was none.</summary>
    internal PinnedState? Pinned => _current.Pinned;

    /// <summary>True after a restore or a rollback, until the administrator has accepted what it lost.</summary>
    internal bool MayBeOutdated => Answer(new Query { GetCluster = new GetCluster() }).Holds is { KeepsUnknownShards: true };

    /// <summary>Feature level of the cluster's commands; 0 before it was initialised.</summary>
    public uint ClusterFeatureLevel { get; private set; }

    /// <inheritdoc/>
    public bool IsBulk(ReadOnlyMemory<byte> command) => BulkCommands.IsBulk(command);

    /// <inheritdoc/>
    public void Open(string folder) => Open(folder, 0);

    /// <inheritdoc/>
    public void Open(string folder, ulong needed)
    {
        Close();
        _disk.CreateDirectory(_root);
        string name = StateDirectories.NameOf(folder);
        _states.DeleteTransfers(name);
        foreach (string other in _states.Others(name))
            SetAside(other, $"the journal does not name {PathOf(other)}", wasInUse: false);
        bool isNew = false;
        Damage = _current.Previous?.Name == name ? _current.Previous.Damage : null;
        try
        {
            if (Damage is null)
            {
                Use(Start(name, (path, view) =>
                {
                    isNew = view?.Get(Storage.KeySchema.SchemaVersion) is not null && StateDirectories.AppliedOf(view) == 0;
                    StateDirectories.RequireApplied(path, view, needed);
                }));
                return;
            }
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            Damage = error.Message;
        }

        // An open database would go on writing and deleting files under its old path.
        if (_current.Previous is { IsClosed: false })
            throw new KvException(KvFailure.Locked, $"{PathOf(name)} is damaged, and still being read: {Damage}");

        // The empty state of an earlier try has one table, with the schema version.
        if (isNew && _states.Tables(name) == 1)
            Delete(name);
        else
            Damage = SetAside(name, Damage, wasInUse: true);
        _current.Previous = null;
        Use(Start(name));
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte>[] Apply(ReadOnlySpan<CommittedEntry> entries)
        => new StagedEntries(this, _current.Lease, entries, slices: 0).Apply();

    /// <inheritdoc/>
    public IStagedBatch Begin(ReadOnlySpan<CommittedEntry> entries, int slices)
        => new StagedEntries(this, _current.Lease, entries, slices);

    /// <inheritdoc/>
    public ReplicaStart StartOf(ReplicaId replica)
    {
        StateLease lease = _current.Lease;
        ReplicaRow? row = Watch(lease, () =>
        {
            using IKvView view = lease.Store.View();
            return new Storage.MetadataReader(view).Replica(replica.Node, replica.Incarnation);
        });
        return row is null
            ? default
            : new ReplicaStart(row.Boots, ReplicaStart.ProcessOf(row.Nonce.Span)) { Mark = new LogMark(row.Held, row.HeldBy) };
    }

    /// <inheritdoc/>
    public void Flush()
    {
        // A snapshot may replace the state meanwhile.
        StateLease lease = _current.Rent();
        try
        {
            Watch(lease, () =>
            {
                lease.Store.Flush();
                return true;
            });
        }
        finally
        {
            lease.Return();
        }
    }

    /// <summary>Answers a query from the rows applied so far.</summary>
    /// <param name="query">The query.</param>
    /// <param name="readIndex">What the rows must hold: a replica that failed since this index was confirmed may stand before it. 0: whatever is there.</param>
    /// <exception cref="StoreException">They do not.</exception>
    /// <exception cref="InvalidOperationException">The machine is not open.</exception>
    public QueryResult Answer(Query query, ulong readIndex = 0)
    {
        StateLease lease = _current.Rent();
        try
        {
            if (lease.Store.AppliedIndex < readIndex)
                throw new StoreException(StoreFailure.Unavailable, "the metadata replica of this node is rebuilding its state");
            return Watch(lease, () => lease.Store.Answer(query));
        }
        finally
        {
            lease.Return();
        }
    }

    /// <inheritdoc/>
    public ISnapshotSource TakeSnapshot()
    {
        StateLease lease = _current.Rent();
        IKvView? view = null;
        try
        {
            return Watch(lease, () => new SnapshotSource(view = lease.Store.View(), lease.Return, error => Report(lease, error)));
        }
        catch
        {
            // Dispose the view, or the database stays open and locked until the process ends.
            view?.Dispose();
            lease.Return();
            throw;
        }
    }

    /// <inheritdoc/>
    public ISnapshotSource? TakeTables()
    {
        StateLease lease = _current.Rent();
        try
        {
            return _states.TakeTables(lease.Store, error => Report(lease, error));
        }
        finally
        {
            lease.Return();
        }
    }

    /// <inheritdoc/>
    public ISnapshotSink ReceiveSnapshot(LogPosition position) => new SnapshotSink(new IncomingState(_states, position));

    /// <inheritdoc/>
    public ISnapshotSink ReceiveTables(LogPosition position) => new TableSink(_disk, new IncomingState(_states, position));

    /// <inheritdoc/>
    public void Install(string folder)
    {
        // Do not open a missing folder. RocksDB would create an empty database, as if everything had been deleted.
        if (!_disk.Exists(PathOf(folder)))
            throw new IOException($"the received state {folder} is gone from {_root}");
        StateLease? old = Use(Start(folder));
        Listeners?.Skip();
        old?.Retire(() => Delete(old.Name));

        // The snapshot was verified, and the journal continues it.
        if (_quarantine.Entries.Any() && !MayBeOutdated) _quarantine.Trim();
    }

    /// <inheritdoc/>
    public void Discard(string folder) => Delete(folder);

    /// <inheritdoc/>
    public void Dispose() => _current.Dispose();

    /// <summary>Reports damage that was found in the files of a state, if that state is still in use.</summary>
    internal void ReportDamage(string name, string damage)
    {
        if (_current.Lease is var lease && lease.Name == name) Report(lease, new KvException(KvFailure.Damaged, damage));
    }

    /// <summary>Runs a stage of a batch, and keeps its state open meanwhile.</summary>
    /// <exception cref="StateClosedException">The state of the batch is no longer in use.</exception>
    internal void Run(ApplyStage stage, StateLease state, Action work)
    {
        // A replica that stops waits only so long for a batch that hangs, and then closes the state.
        StateLease lease = _current.Rent();
        try
        {
            if (lease != state)
                throw new StateClosedException();

            // Nobody waits long for a prefetch, and its failures are those of a guess.
            if (stage == ApplyStage.Prefetch) work();
            else if (Guard is null) Watched();
            else Guard(stage, Watched);
        }
        finally
        {
            lease.Return();
        }

        void Watched() => Watch(lease, () =>
        {
            work();
            return true;
        });
    }

    /// <summary>Call it when a batch has been written.</summary>
    internal void NoteApplied(MetadataStore store, uint? featureLevel)
        => (Applied, ClusterFeatureLevel) = (new(store.AppliedIndex, store.AppliedTerm), featureLevel ?? ClusterFeatureLevel);

    private string SetAside(string name, string why, bool wasInUse)
    {
        if (_states.SetAside(name, wasInUse) is not { } entry) return why;
        why = $"{why} (its files are now in {entry})";
        Quarantined?.Invoke(why);
        return why;
    }

    // A query has found a damaged block. Until the state is rebuilt nothing may be read.
    private T Watch<T>(StateLease lease, Func<T> use)
    {
        try
        {
            return use();
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            Report(lease, error);
            throw;
        }
        catch (KvException error) when (error.Failure == KvFailure.Io && DiskHealth.IsDriveFault(error))
        {
            DiskFailed?.Invoke(error.Message);
            throw;
        }
    }

    private void Report(StateLease lease, KvException error)
    {
        if (_current.TryMarkDamaged(lease, error.Message))
            Damaged?.Invoke($"the metadata database {PathOf(lease.Name)} is damaged: {error.Message}");
    }

    private StateLease Start(string name, Action<string, IKvView?>? precheck = null) => new(name,
        new MetadataStore(_states.Open(name, precheck))
        {
            OutboxChanged = () => OutboxChanged?.Invoke(),
            ComparisonBegan = _current.Pin,
            Listeners = Listeners,
        });

    // Returns the state that was in use.
    private StateLease? Use(StateLease lease)
    {
        try
        {
            using IKvView view = lease.Store.View();
            ClusterFeatureLevel = new Storage.MetadataReader(view).Cluster()?.FeatureLevel ?? 0;
        }
        catch
        {
            lease.Return();
            throw;
        }

        Applied = new LogPosition(lease.Store.AppliedIndex, lease.Store.AppliedTerm);
        return _current.Replace(lease);
    }

    /// <inheritdoc/>
    public void Close() => _current.Close();

    private void Delete(string name) => _states.Delete(name);

    private string PathOf(string name) => _states.PathOf(name);
}
