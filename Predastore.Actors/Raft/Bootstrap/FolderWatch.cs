using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Bootstrap;

/// <summary>
/// Ends a replica whose folder vanishes while it runs. Its open journal would go on taking votes and entries that no later start
/// finds. So the replica opens its journal through this class, which looks for the folder after every sync. It also
/// feeds the <see cref="DiskHealth"/>. A disk that has failed first is being remounted, so its replica waits. Thread-safe.
/// </summary>
internal sealed class FolderWatch(IDisk disk, IOrderedKvFactory databases, string folder) : IOrderedKvFactory, IDisposable
{
    // An idle node should wake seldom.
    private const int TicksPerLook = 2;

    private readonly Lock _lock = new();
    private volatile RaftReplica? _replica;
    private ITimer? _timer;
    private (Task? Task, RunningCalls.Running? Call) _look;

    // True from a disk fault until the next durable write.
    private volatile bool _hasFailed;

    public DiskHealth Health { get; } = new();

    /// <summary>The mirror behind the disk; null if there is none.</summary>
    public ReplicaMirror? Mirror { get; init; }

    /// <summary>Where the replica reads and writes first.</summary>
    public string Directory => Mirror?.MemberDirectories[0] ?? folder;

    /// <summary>True if the node knows no others. It could only wait for ever with a folder that has become part of a cluster.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Begins to watch. An idle replica writes nothing, so a timer looks as well.</summary>
    public void Start(RaftReplica replica, TimeProvider time)
    {
        _replica = replica;
        _timer = time.CreateAlignedTimer(OnTimer, TicksPerLook * DiskHealth.TickInterval);
    }

    public IOrderedKv Open(string directory, OrderedKvOptions options)
    {
        Require(directory);
        return new Journal(this, databases.Open(directory, options), RocksKvFactory.MarkOf(directory));
    }

    public void Delete(string directory) => databases.Delete(directory);

    public void Dispose() => _timer?.Dispose();

    private void OnTimer()
    {
        Task look = DiskQueue.Of(Directory).Share(this, () => Look(ReplicaFolder.JournalOf(folder)));
        lock (_lock)
        {
            // A look counts until the next one begins. So one that hangs on a former primary does not count for ever.
            if (look != _look.Task || look.IsCompleted)
            {
                _look.Call?.Dispose();
                _look = (look, Health.Calls.Begin());
            }
        }

        // A mirror drops a hung member by itself, and requests survive that wait.
        Health.Grace = Mirror is { Copies: > 1 } mirror ? mirror.Patience : TimeSpan.Zero;
        Health.Tick(TicksPerLook);
        if (Health.Trouble is not null)
            _hasFailed = true;
    }

    private void Fail(string why)
    {
        _hasFailed = true;
        Health.NoteTrouble(why);
    }

    private void Write(IOrderedKv journal, KvBatch batch, bool sync, string mark)
    {
        using RunningCalls.Running call = Health.Calls.Begin();
        try
        {
            journal.Write(batch, sync);

            // A mirror looks for each of its members, and does not wait for one that hangs.
            if (sync && Mirror is not { Copies: > 1 })
                Require(mark);
            _hasFailed = Health.Trouble is not null;
        }
        catch (KvException error) when (error.Failure == KvFailure.Io && DiskHealth.IsDriveFault(error))
        {
            Fail(error.Message);
            throw;
        }
    }

    private void Require(string path)
    {
        if (Look(path) is { } why)
            throw new KvException(KvFailure.Io, why);
    }

    private string? Look(string path)
    {
        if (_replica is { Refused.IsCompleted: true } refused)
            return refused.Group.Status.Reason;
        if (_replica is not { Identity: { } identity } replica)
            return null;
        string? gone = WhyGone(path, identity);
        if (gone is not null && _hasFailed)
        {
            gone += ": mount the disk again, or restart the node if you have replaced it";
            Fail(gone);
            return gone;
        }

        string? why = gone is not null
            ? $"the metadata directory disappeared while the node was running ({gone})"
                + (replica.Settings.DbNodes.Count > 1 ? "" : ": mount it, or restore it, and start the node again")
            : IsAlone && replica.Group.Status.Members.All.Any(member => member.Node != identity.Id.Node)
                ? "this store is part of a cluster now: start it with 's3d --config' and the files that 's3d grow' generated"
                : null;
        if (why is not null)
            replica.Refuse(why, gone is null ? null : ReplicaFaultKind.Unavailable);
        return why;
    }

    private string? WhyGone(string path, ReplicaIdentity identity)
    {
        try
        {
            if (IdentityFile.TryRead(disk, folder) is not { } found)
                path = Path.Combine(folder, IdentityFile.Name);
            else if (found.Incarnation != identity.Id.Incarnation)
                return $"{folder} is another disk now";
            return Exists(path) ? null : $"{path} is gone";
        }
        catch (IdentityException)
        {
            // The scrub rewrites a damaged identity.
            return null;
        }
        catch (IOException error)
        {
            if (DiskHealth.IsDriveFault(error))
                Fail(error.Message);
            return null;
        }
    }

    // While a damaged journal is replaced, only its successor exists for a moment.
    private bool Exists(string path)
        => disk.Exists(path) || disk.Exists(JournalRewrite.NextOf(ReplicaFolder.JournalOf(folder))) || disk.ExistsOrThrow(path);

    private sealed class Journal(FolderWatch watch, IOrderedKv inner, string mark) : IOrderedKv
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

        public void Write(KvBatch batch, bool sync) => watch.Write(inner, batch, sync, mark);

        public void Flush() => inner.Flush();

        // The replica reads its journal just before it opens its state, which must not be created in an empty mount point.
        public IKvView View()
        {
            watch.Require(mark);
            return inner.View();
        }

        public void Dispose() => inner.Dispose();
    }
}
