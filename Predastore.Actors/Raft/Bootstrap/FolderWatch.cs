using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Bootstrap;

/// <summary>
/// Ends a replica whose folder vanishes while it runs. Its open journal would go on taking votes and entries that no later start
/// finds. So the replica opens its journal through this class, which looks for the folder after every sync. Thread-safe.
/// </summary>
internal sealed class FolderWatch(IDisk disk, IOrderedKvFactory databases, string folder) : IOrderedKvFactory, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private volatile RaftReplica? _replica;
    private ITimer? _timer;

    /// <summary>True if the node knows no others. It could only wait for ever with a folder that has become part of a cluster.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Begins to watch. An idle replica writes nothing, so a timer looks as well.</summary>
    public void Start(RaftReplica replica, TimeProvider time)
    {
        _replica = replica;
        _timer = time.CreateTimer(_ => Look(ReplicaFolder.JournalOf(folder)), null, Interval, Interval);
    }

    public IOrderedKv Open(string directory, OrderedKvOptions options)
    {
        Require(directory);
        return new Journal(this, databases.Open(directory, options), RocksKvFactory.MarkOf(directory));
    }

    public void Delete(string directory) => databases.Delete(directory);

    public void Dispose() => _timer?.Dispose();

    private void Require(string path)
    {
        if (Look(path) is { } why)
            throw new KvException(KvFailure.Io, why);
    }

    private string? Look(string path)
    {
        if (_replica is not { Identity: { } identity } replica)
            return null;
        if (replica.Refused.IsCompleted)
            return replica.Group.Status.Reason;
        string? gone = IdentityFile.WhyGone(disk, folder, found => found.Incarnation == identity.Id.Incarnation)
            ?? (Exists(path) ? null : $"{path} is missing");
        string? why = gone is not null
            ? $"the metadata directory disappeared while the node was running ({gone}): "
                + "mount it, or restore it, and start the node again"
            : IsAlone && replica.Group.Status.Members.All.Any(member => member.Node != identity.Id.Node)
                ? "this store is part of a cluster now: start it with 's3d --config' and the files that 's3d grow' generated"
                : null;
        if (why is not null)
            replica.Refuse(why);
        return why;
    }

    // While a damaged journal is replaced, only its successor exists for a moment.
    private bool Exists(string path)
        => disk.Exists(path) || disk.Exists(JournalRewrite.NextOf(ReplicaFolder.JournalOf(folder))) || disk.Exists(path);

    private sealed class Journal(FolderWatch watch, IOrderedKv inner, string mark) : IOrderedKv
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

        public void Write(KvBatch batch, bool sync)
        {
            inner.Write(batch, sync);
            if (sync)
                watch.Require(mark);
        }

        public void Flush() => inner.Flush();

        public IKvView View() => inner.View();

        public void Dispose() => inner.Dispose();
    }
}
