using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

/// <summary>
/// Uses a mirror as a replica does, on four real folders of which the first is its own: it journals numbers, applies them, and
/// cuts the journal after a flush. The state has no log of its own, so a number is lost if a copy misses a flush.
/// </summary>
internal sealed class MirroredReplica : IDisposable
{
    private static readonly Guid Cluster = Guid.NewGuid();

    // Thousands of syncs would take half a minute on a disk.
    private readonly string _root = Path.Combine(
        Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath(), $"predastore-mirror-{Guid.NewGuid():n}");

    private ReplicaMirror? _mirror;
    private ReplicaFolder? _folder;
    private JournalStore? _journal;
    private IOrderedKv? _state;
    private volatile bool _hasMoved;
    private string _stateName = "state-0";

    public MirroredReplica()
    {
        for (int disk = 0; disk < 4; disk++)
            Replace(disk);
    }

    public FaultDisk Disk { get; } = new(new FileDisk());

    /// <summary>The last number that was acknowledged.</summary>
    public long Acked { get; private set; }

    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(1);

    public bool HasOtherVoters { get; set; }

    public int Copies => _mirror!.Copies;

    public int[] SlowDisks { get; set; } = [];

    public int[] FullDisks { get; set; } = [];

    public ReplicaMirror Mirror => _mirror!;

    /// <summary>The disks with a current copy.</summary>
    public IEnumerable<int> Members
        => Enumerable.Range(0, 4).Where(disk => _mirror!.MemberDirectories.Contains(MirrorSettings.CopyOn(this[disk])));

    public string this[int disk] => Path.Combine(_root, $"d{disk}");

    private string Own => MirrorSettings.CopyOn(this[0]);

    /// <summary>Puts an empty disk in the place of one, as the node accepts it.</summary>
    public void Replace(int disk)
    {
        new FileDisk().DeleteDirectory(this[disk]);
        new FileDisk().Format(this[disk], new DiskIdentity(Cluster, IdentityKind.Storage, 1, Guid.NewGuid(), 0, 1));
    }

    public void Start()
    {
        var settings = new MirrorSettings(Own, [this[0], this[1], this[2], this[3]])
        {
            SharedDisk = this[0],
            Patience = Patience,
            NeedsConfirmation = HasOtherVoters,
        };
        _mirror = new ReplicaMirror(settings, new Sized(this), new RocksKvFactory { ReservesRoom = false }, new Hasty());
        _mirror.Moved += _ => _hasMoved = true;
        _folder = ReplicaFolder.Open(_mirror.Disk, _mirror.Databases, Own, 1);
        if (_folder.Identity is null)
            _folder.Join(Cluster, new Membership([_folder.Self], []));
        _journal = new JournalStore(_mirror.Databases, _folder.JournalPath, _mirror.Disk);
        Recover();
    }

    public void Keep(int copies = 3)
    {
        var wish = new MirrorWish(_folder!.Self.Incarnation, Cluster, copies, Losses: HasOtherVoters ? 4 : copies - 1);
        _mirror!.Keep(wish with { SlowDisks = [.. SlowDisks.Select(disk => this[disk])] }, CancellationToken.None);
        if (_hasMoved)
            Recover();
    }

    public void Write(int count = 3)
    {
        for (int i = 0; i < count; i++)
        {
            _journal!.WriteAsync("log", [new JournalRecord(Acked + 1, 1, "", [])]).GetAwaiter().GetResult();
            Apply(++Acked);
            if (_hasMoved)
                Recover();
        }
    }

    public void Cut()
    {
        try
        {
            _state!.Flush();
        }
        catch (IOException) when (_hasMoved)
        {
            Recover();
            return;
        }

        _journal!.DeleteAsync("log", Acked).GetAwaiter().GetResult();
    }

    /// <summary>Receives a snapshot with the first numbers, as a follower does.</summary>
    public void Receive(string name, long numbers)
    {
        _mirror!.Databases.Delete(StatePath(name));
        using IOrderedKv received = _mirror.Databases.Open(StatePath(name), new OrderedKvOptions(false));
        for (long number = 1; number <= numbers; number++)
            received.Write(new KvBatch().Put(BitConverter.GetBytes(number), new byte[100]), sync: false);
        received.Flush();
    }

    /// <summary>Takes the checkpoint that a leader keeps while it sends a snapshot.</summary>
    public void SaveCheckpoint(string name) => _state!.SaveCheckpoint(StatePath(name), [0]);

    public void Install(string name)
    {
        (string old, _stateName) = (_stateName, name);
        Recover();
        _mirror!.Databases.Delete(StatePath(old));
    }

    public void Stop()
    {
        _journal?.Dispose();
        _state?.Dispose();
        _mirror?.Dispose();
        (_journal, _state, _mirror) = (null, null, null);
    }

    public void Dispose()
    {
        Stop();
        Directory.Delete(_root, recursive: true);
    }

    private string StatePath(string name) => Path.Combine(ReplicaFolder.StateOf(Own), name);

    private void Apply(long number)
        => _state!.Write(new KvBatch().Put(BitConverter.GetBytes(number), new byte[100]), sync: false);

    private void Recover()
    {
        _hasMoved = false;
        _state?.Dispose();
        _state = null;
        List<JournalRecord> events = _journal!.ReadAsync(reader => reader.Events("log")).GetAwaiter().GetResult();
        _state = _mirror!.Databases.Open(StatePath(_stateName), new OrderedKvOptions(false));
        events.ForEach(one => Apply(one.SequenceNr));
        for (long number = 1; number <= Acked; number++)
            Assert.True(_state.Get(BitConverter.GetBytes(number)) is not null, $"number {number} of {Acked} is lost");
    }

    private sealed class Sized(MirroredReplica replica) : DiskWrapper(replica.Disk)
    {
        public override DiskSpace Space(string path) => new(
            1 << 30, replica.FullDisks.Any(disk => path.StartsWith(replica[disk], StringComparison.Ordinal)) ? 0 : 1 << 30);
    }

    // Every pause between two tries is over at once.
    private sealed class Hasty : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => _now += TimestampFrequency * 3600;
    }
}
