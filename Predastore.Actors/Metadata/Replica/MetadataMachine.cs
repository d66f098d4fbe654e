using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// The state machine of one replica: the database <c>state-N</c> in its folder, snapshots out of it and into a new one. The Raft
/// replica calls <see cref="IStateMachine"/> members from one thread; <see cref="Answer"/> and <see cref="Flush"/> run from
/// any, and a database that was replaced stays open until its last query or snapshot source is done.
/// </summary>
public sealed class MetadataMachine : IStateMachine
{
    private const string Prefix = "state-";
    private const string First = Prefix + "0";

    private readonly string _root;
    private readonly IDisk _disk;
    private readonly IOrderedKvFactory _databases;
    private readonly Lock _lock = new();
    private Lease? _current;
    private volatile string? _damaged;

    /// <summary>A machine that is not open yet.</summary>
    /// <param name="root">The replica's folder; created if missing.</param>
    /// <param name="disk">Its files.</param>
    /// <param name="databases">Opens databases on the same disk.</param>
    public MetadataMachine(string root, IDisk disk, IOrderedKvFactory databases)
    {
        _root = root;
        _disk = disk;
        _databases = databases;
    }

    /// <summary>Called, from any thread, when rows cannot be read any more: the replica has to open the machine anew.</summary>
    public event Action<string>? Damaged;

    /// <summary>Called when an outbox has changed, on the thread that applies: it must return at once.</summary>
    public event Action? OutboxChanged;

    /// <inheritdoc/>
    public LogPosition Applied { get; private set; }

    /// <inheritdoc/>
    public bool IsStalled => Current().Store.IsStalled;

    /// <inheritdoc/>
    public int Scale => Current().Store.Scale;

    /// <inheritdoc cref="MetadataStore.Listeners"/>
    public BucketListeners? Listeners { get; init; }

    /// <summary>What was applied, in brief; null while the machine is closed.</summary>
    public MetadataNews? News => Volatile.Read(ref _current)?.Store.News;

    /// <summary>True if the last <see cref="Open"/> found a damaged database and began an empty one.</summary>
    public bool WasDamaged { get; private set; }

    /// <summary>Feature level of the cluster's commands; 0 before it was initialised.</summary>
    public uint ClusterFeatureLevel { get; private set; }

    /// <inheritdoc/>
    public void Open(string folder)
    {
        Close();
        _disk.CreateDirectory(_root);
        string name = folder.Length == 0 ? First : folder;
        foreach (string other in _disk.List(_root))
            if (other.StartsWith(Prefix, StringComparison.Ordinal) && (other != name || other == _damaged)) Delete(other);
        WasDamaged = _damaged == name;
        _damaged = null;
        Lease lease;
        try
        {
            lease = Start(name);
        }
        catch (KvException e) when (e.Failure == KvFailure.Damaged)
        {
            // Start with an empty database. Nothing is lost, because the log or a snapshot of a peer restores the rows.
            Delete(name);
            lease = Start(name);
            WasDamaged = true;
        }

        Use(lease);
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte>[] Apply(ReadOnlySpan<CommittedEntry> entries)
    {
        var batch = new MetadataEntry[entries.Length];
        for (int i = 0; i < entries.Length; i++)
        {
            CommittedEntry entry = entries[i];
            batch[i] = new MetadataEntry(entry.Position.Index, entry.Position.Term, entry.IsCommand ? entry.Command : default);
            if (entry.IsCommand && entry.Command.IsEmpty)
                throw new UnknownCommandException($"log entry {entry.Position.Index} is a command of no bytes");
        }

        Lease lease = Current();
        CommandResult[] results = Watch(lease, () => lease.Store.Apply(batch));
        Applied = new LogPosition(lease.Store.AppliedIndex, lease.Store.AppliedTerm);
        var bytes = new ReadOnlyMemory<byte>[entries.Length];
        for (int i = 0; i < bytes.Length; i++)
        {
            if (!entries[i].IsCommand) continue;
            bytes[i] = results[i].ToByteArray();
            if (results[i].Cluster is { } cluster) ClusterFeatureLevel = cluster.FeatureLevel;
        }

        return bytes;
    }

    /// <inheritdoc/>
    public ReplicaStart StartOf(ReplicaId replica)
    {
        Lease lease = Current();
        ReplicaRow? row = Watch(lease, () =>
        {
            using IKvView view = lease.Store.View();
            return new Storage.MetadataReader(view).Replica(replica.Node, replica.Incarnation);
        });
        return row is null ? default : new ReplicaStart(row.Boots, RaftReplica.ProcessOf(row.Nonce.Span));
    }

    /// <inheritdoc/>
    public void Flush()
    {
        // A snapshot may replace the state meanwhile.
        Lease lease = Rent();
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
        Lease lease = Rent();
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
        Lease lease = Rent();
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
    public ISnapshotSink ReceiveSnapshot(LogPosition position)
    {
        string name = NextName();

        // After a power loss an old database may exist under this name. Delete it, so that its rows do not mix with the new ones.
        _databases.Delete(PathOf(name));
        IOrderedKv database = OrDelete(name, () => OpenDatabase(name));
        return new SnapshotSink(name, position, database, complete =>
        {
            if (complete) OrDelete(name, SyncRoot);
            else Delete(name);
        });

        bool SyncRoot()
        {
            _disk.SyncDirectory(_root);
            return true;
        }
    }

    /// <inheritdoc/>
    public void Install(string folder)
    {
        // Do not open a missing folder. RocksDB would create an empty database, as if everything had been deleted.
        if (!_disk.Exists(PathOf(folder)))
            throw new IOException($"the received state {folder} is gone from {_root}");
        Lease next = Start(folder);
        Lease? old;
        lock (_lock) old = _current;
        Use(next);
        Listeners?.Skip();
        old?.Retire(() => Delete(old.Name));
    }

    /// <inheritdoc/>
    public void Discard(string folder) => Delete(folder);

    /// <inheritdoc/>
    public void Dispose() => Close();

    // A query has found a damaged block. Its rows are still in the log or on a peer, and until they are restored nothing may be read.
    private T Watch<T>(Lease lease, Func<T> use)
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
    }

    private void Report(Lease lease, KvException error)
    {
        lock (_lock)
        {
            if (_current != lease || _damaged is not null) return;
            _damaged = lease.Name;
        }

        Damaged?.Invoke($"the metadata database {PathOf(lease.Name)} is damaged: {error.Message}");
    }

    private Lease Start(string name)
        => new(name, new MetadataStore(OpenDatabase(name)) { OutboxChanged = () => OutboxChanged?.Invoke(), Listeners = Listeners });

    private IOrderedKv OpenDatabase(string name)
    {
        _disk.CreateDirectory(PathOf(name));
        return _databases.Open(PathOf(name), new OrderedKvOptions(WriteAheadLog: false));
    }

    // The leader sends again after a failure, and each try would leave another folder.
    private T OrDelete<T>(string name, Func<T> step)
    {
        try
        {
            return step();
        }
        catch (IOException)
        {
            Delete(name);
            throw;
        }
    }

    private void Use(Lease lease)
    {
        using (IKvView view = lease.Store.View())
            ClusterFeatureLevel = new Storage.MetadataReader(view).Cluster()?.FeatureLevel ?? 0;
        Applied = new LogPosition(lease.Store.AppliedIndex, lease.Store.AppliedTerm);
        lock (_lock) _current = lease;
    }

    private void Close()
    {
        Lease? old;
        lock (_lock)
        {
            old = _current;
            _current = null;
        }

        old?.Retire(static () => { });
    }

    private Lease Current()
    {
        lock (_lock) return _current ?? throw new InvalidOperationException("the metadata machine is not open");
    }

    private Lease Rent()
    {
        lock (_lock)
        {
            Lease lease = _current ?? throw new InvalidOperationException("the metadata machine is not open");
            lease.Rent();
            return lease;
        }
    }

    private string NextName()
    {
        int last = 0;
        foreach (string name in _disk.List(_root))
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && int.TryParse(name.AsSpan(Prefix.Length), out int n)) last = Math.Max(last, n);
        return Prefix + (last + 1).ToString(System.Globalization.CultureInfo.InvariantCulture);
    }

    private void Delete(string name)
    {
        _databases.Delete(PathOf(name));
        _disk.DeleteDirectory(PathOf(name));
    }

    private string PathOf(string name) => Path.Combine(_root, name);

    // An open database with its users; it closes when it is retired and the last of them is done.
    private sealed class Lease(string name, MetadataStore store)
    {
        private readonly Lock _sync = new();
        private int _users = 1;
        private Action? _then;

        public string Name => name;

        public MetadataStore Store => store;

        public void Rent()
        {
            lock (_sync) _users++;
        }

        public void Retire(Action then)
        {
            lock (_sync) _then = then;
            Return();
        }

        public void Return()
        {
            lock (_sync)
            {
                if (--_users > 0) return;
            }

            store.Dispose();
            _then?.Invoke();
        }
    }
}
