using Predastore.Actors.Raft;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <summary>One machine: what stays when its process dies. All its disks lose power together.</summary>
internal sealed class SimHost
{
    private short _exchanged;

    public SimHost(uint node, bool hasReplica, IReadOnlyList<uint> storageIds)
    {
        (Node, HasReplica, StorageIds) = (node, hasReplica, storageIds);
        ReplicaDisk = new MemoryDisk(Power);
        Databases = new MemoryKvFactory(Power);
        foreach (uint id in storageIds)
        {
            Disks[id] = new MemoryDisk(Power);
            Uuids[id] = new Guid((int)id, 0, 0, [1, 2, 3, 4, 5, 6, 7, 8]);
        }
    }

    public uint Node { get; }

    public bool HasReplica { get; }

    public IReadOnlyList<uint> StorageIds { get; }

    public CrashPoint Power { get; } = new();

    public MemoryDisk ReplicaDisk { get; }

    public MemoryKvFactory Databases { get; }

    public SortedDictionary<uint, MemoryDisk> Disks { get; } = [];

    public Dictionary<uint, Guid> Uuids { get; } = [];

    public int ClockPerMille { get; set; } = 1000;

    public long ClockOffsetMs { get; set; }

    /// <summary>Milliseconds that a sync takes, on average.</summary>
    public int DiskMs { get; set; } = 2;

    /// <summary>How much longer a sync takes on single data disks.</summary>
    public Dictionary<uint, int> ExtraDiskMs { get; } = [];

    /// <summary>True if its freezes are too short for the failure detector.</summary>
    public bool StallsBriefly { get; set; }

    /// <summary>The running process, or null.</summary>
    public SimProcess? Process { get; set; }

    /// <summary>The event with which an empty journal begins after a restore.</summary>
    public JournalEvent? RestoredJournal { get; set; }

    /// <summary>Set while the state of the replica is damaged on purpose.</summary>
    public IMetadataCopies? RepairSource { get; set; }

    /// <summary>True while its replica alone runs from an older copy.</summary>
    public bool IsRolledBack { get; set; }

    /// <summary>Nothing starts here before this time.</summary>
    public long AwayUntil { get; set; }

    /// <summary>Storage ids whose disks are new or have returned: the cluster has to be told before they are used.</summary>
    public HashSet<uint> NewDisks { get; } = [];

    /// <summary>Puts an empty disk into the place of another one. The process is dead.</summary>
    public void Exchange(uint id)
        => Insert(id, new MemoryDisk(Power), new Guid((int)id, ++_exchanged, 0, [1, 2, 3, 4, 5, 6, 7, 8]));

    /// <summary>Puts a disk into the place of another one. The process is dead.</summary>
    public void Insert(uint id, MemoryDisk disk, Guid uuid)
    {
        (Disks[id], Uuids[id]) = (disk, uuid);
        NewDisks.Add(id);
    }

    /// <summary>Everything not synced is decided by chance.</summary>
    public void LosePower(Random random)
    {
        ReplicaDisk.Crash(random);
        foreach (MemoryDisk disk in Disks.Values)
            disk.Crash(random);
        Databases.Crash(random);
        Power.Restore();
    }

    public static string ReplicaPath => "/replica";

    /// <summary>Each disk has a folder of its own, so that its index is still there when it returns.</summary>
    public string StoragePath(uint id) => $"/storage-{id}-{Uuids[id]:N}";

    /// <summary>Disk as the process sees it.</summary>
    public IDisk DiskOf(uint id) => Disks[id];
}
