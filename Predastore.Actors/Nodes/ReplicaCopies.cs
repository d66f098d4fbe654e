using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Decides how many copies of its replica a node keeps on its disks: enough for the loss of M disks while it is the only voter,
/// and none once other hosts have the metadata. Thread-safe.
/// </summary>
internal sealed class ReplicaCopies(ClusterNodeSettings settings, ReplicaMirror mirror) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private volatile int _wanted = mirror.Copies;

    /// <summary>Called if no copy can be made, because the one in use is damaged.</summary>
    public event Action? SourceDamaged;

    public ReplicaMirror Mirror => mirror;

    /// <summary>How many copies there should be.</summary>
    public int Wanted => _wanted;

    /// <inheritdoc cref="MirrorWish.SlowDisks"/>
    public Func<string[]> SlowDisks { get; set; } = static () => [];

    /// <summary>True if enough disks have room for all copies, so a full primary is about to be replaced.</summary>
    public bool CanLeaveFullDisk => Wanted > 1 && mirror.PlacesWithRoom >= Wanted;

    /// <summary>Tells by its ID whether a disk is out of service. Its copy moves as that of a slow disk does.</summary>
    public Func<uint, bool> HasFailed { get; set; } = static _ => false;

    /// <summary>Null for a node that keeps no copies, and has none left.</summary>
    /// <exception cref="IOException">Nobody can tell which copy is current.</exception>
    public static ReplicaCopies? Open(ClusterNodeSettings settings, string folder, IDisk disk, IOrderedKvFactory databases)
    {
        string[] disks = [.. settings.StorageFolders.OrderBy(storage => storage.Key).Select(storage => storage.Value)];
        bool isOnly = settings.System.DbNodes.Count == 1;
        // Other hosts fill a new replica, so what an earlier one has left on the disks does not count.
        bool hasCopies = (MirrorSettings.IsOn(disks) && (isOnly || !settings.NewReplica))
            || CopyStamp.Read(disk, folder) is { Needed: > 1 } or { Members.Length: > 1 };
        if (!hasCopies && !(isOnly && MayCopy(settings)))
            return null;
        var places = new MirrorSettings(folder, disks)
        {
            SharedDisk = settings.DiskOfReplica,
            DeclaredLost = settings.NewDisks.Count + (settings.NewReplica ? 1 : 0),
        };
        return new ReplicaCopies(settings, new ReplicaMirror(places, disk, databases, TimeProvider.System));
    }

    /// <summary>Makes the copies of a replica that is about to create a cluster, so that its first write has them.</summary>
    public void Begin(RaftReplica replica)
    {
        if (replica is { Identity: null, Settings: { UsedDisk: null, DbNodes.Count: 1 } })
            Keep(replica, settings.ParityShards, CancellationToken.None);
    }

    public Job JobOf(RaftReplica replica, MetadataMachine machine) => new(
        "copying of the metadata", JobEffects.None, Pause, round =>
    {
        if (replica is not { Identity: not null, Group.Status: { Phase: RaftPhase.Running, Readable: true } status }
            || machine.ClusterFeatureLevel < Feature.Mirrors)
        {
            return Task.CompletedTask;
        }

        uint parity = status.Members.Voters.Length > 1
            ? 0
            : machine.Answer(new Query { GetCluster = new GetCluster() }).Rings[0].ParityShards;
        // A copy may take hours, which is too long for a thread of the pool.
        return Task.Factory.StartNew(
            () => KeepOrFail(replica, (int)parity, round.Cancel), round.Cancel, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
    })
    {
        // The replica opens its state anew.
        Tolerates = error => error is StateClosedException or ObjectDisposedException,
    };

    public void Dispose() => mirror.Dispose();

    private static bool MayCopy(ClusterNodeSettings settings) => settings.CopiesReplica && settings.StorageFolders.Count > 1;

    private void KeepOrFail(RaftReplica replica, int parity, CancellationToken cancel)
    {
        try
        {
            Keep(replica, parity, cancel);
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            SourceDamaged?.Invoke();
            throw new ExpectedFault(error.Message);
        }

        if (mirror.Copies < Wanted && mirror.Troubles.ToArray() is [_, ..] troubles)
            throw new ExpectedFault(string.Join("; ", troubles));
    }

    private void Keep(RaftReplica replica, int parity, CancellationToken cancel)
    {
        // Nobody knows which device has a folder beside the disks, so that copy is an extra one.
        int extra = settings.DiskOfReplica is null ? 1 : 0;
        _wanted = parity > 0 && MayCopy(settings) ? Math.Min(mirror.Places, parity + 1 + extra) : 1;
        var wish = new MirrorWish(replica.Self.Incarnation, replica.Identity?.ClusterId, Wanted, parity);
        IEnumerable<string> failed = settings.StorageFolders.Where(disk => HasFailed(disk.Key)).Select(disk => disk.Value);
        mirror.Keep(wish with { SlowDisks = [.. SlowDisks(), .. failed] }, cancel);
    }
}
