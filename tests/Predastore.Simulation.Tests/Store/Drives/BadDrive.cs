using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store.Drives;

internal enum DriveFault { ReadErrors, WriteErrors, SyncErrors, ReadOnly, Hang, NoSpace, NoInodes }

/// <summary>A lasting fault of a data disk, or of the disk of a metadata replica.</summary>
internal sealed record DrivePlan(DriveFault Fault, bool OfMetadata)
{
    public static readonly DrivePlan[] All =
        [.. Enum.GetValues<DriveFault>().SelectMany(fault => new DrivePlan[] { new(fault, false), new(fault, true) })];

    public bool IsFull => Fault is DriveFault.NoSpace or DriveFault.NoInodes;

    public override string ToString() => $"{Fault} on a {(OfMetadata ? "metadata" : "data")} disk";
}

/// <summary>One drive that has a fault for most of a minute, through restarts of its node, and then recovers.</summary>
internal sealed class BadDrive(SimWorld world, DrivePlan plan)
{
    /// <summary>The drive has recovered and is back in service before this time.</summary>
    public const int TroubledMs = 80_000;

    private const int LastsMs = 45_000;

    private SimHost? _host;
    private uint? _storageId;
    private long _endsAt;

    /// <summary>Calls that failed or hung.</summary>
    public int Hits { get; private set; }

    /// <summary>True once <see cref="DiskHealth"/> has taken the disk out of service.</summary>
    public bool WasOutOfService { get; private set; }

    private MemoryDisk Disk => _storageId is { } id ? _host!.Disks[id] : _host!.ReplicaDisk;

    public void Schedule()
    {
        var random = new SimRandom(world.Settings.Seed + 79);
        int beginsMs = 1 + random.Next(world.Settings.TroubledMs / 5);
        world.Clock.After(beginsMs, () => Begin(random, Math.Min(LastsMs, world.Settings.TroubledMs - beginsMs)));
    }

    /// <summary>How long a call to a disk hangs. The disk of the replica has no ID.</summary>
    public int HangMs(SimHost host, uint? storageId)
    {
        if (plan.Fault != DriveFault.Hang || host != _host || storageId != _storageId || world.Clock.Now >= _endsAt)
            return 0;
        Hits++;
        return (int)(_endsAt - world.Clock.Now);
    }

    /// <summary>True while the replica of a host gets errors from its disk.</summary>
    public bool FailsReplicaOf(SimHost host) => plan.OfMetadata && host == _host && Disk.Fault is not null;

    /// <summary>Does what <c>DiskHealthCheck</c> does in each tick, and checks the verdict.</summary>
    public void CheckHealth(SimProcess process, SimStore store)
    {
        (uint id, DiskHealth health) = (store.StorageId, store.Store.Health);
        if (health.Tick() && HangMs(process.Host, id) == 0)
            health.NoteProbe(Probe(process.Host, id));
        if (health.Failure is not { } failure)
            return;
        InvariantException.Check(id == _storageId && !plan.IsFull, $"the working disk {id} is out of service: {failure.Cause}");
        WasOutOfService = true;
        process.Topology.SuspectStorage(id);
    }

    public void CheckReturned()
    {
        foreach (SimStore store in world.Hosts.SelectMany(host => host.Process!.Stores))
            InvariantException.Check(store.Store.Health.IsSound, $"disk {store.StorageId} has not returned to service");
    }

    private static IOException? Probe(SimHost host, uint id)
    {
        try
        {
            // Simulated disks have no identity, and the probe reads it.
            string identity = Path.Combine(host.StoragePath(id), IdentityFile.Name);
            if (!host.Disks[id].Exists(identity))
                host.Disks[id].Open(identity, DiskOpenMode.CreateNew).Dispose();
            DiskProbe.RequireWorking(host.Disks[id], host.StoragePath(id));
            return null;
        }
        catch (IOException error)
        {
            return error;
        }
    }

    private void Begin(SimRandom random, int lastsMs)
    {
        SimHost host = _host = random.Pick(world.Hosts.FindAll(one => one.HasReplica || !plan.OfMetadata));
        _storageId = plan.OfMetadata ? null : random.Pick(host.StorageIds);
        _endsAt = world.Clock.Now + lastsMs;
        world.Note($"node {host.Node} has {plan} {_storageId} until {_endsAt}");
        if (plan.Fault == DriveFault.Hang)
            return;
        string root = _storageId is { } id ? host.StoragePath(id) : SimHost.ReplicaPath;
        Disk.Fault = FailFile;
        host.Databases.Fault = directory => directory.StartsWith(root, StringComparison.Ordinal) ? FailDatabase(directory) : null;
        world.Clock.After(lastsMs, () => (Disk.Fault, host.Databases.Fault) = (null, null));
    }

    private IOException? FailFile(DiskCall call)
    {
        bool creates = call.Kind is DiskCallKind.Open or DiskCallKind.CreateDirectory && !Disk.Exists(call.Path);
        bool fails = plan.Fault switch
        {
            DriveFault.ReadErrors => call.Kind is DiskCallKind.Read or DiskCallKind.List,
            DriveFault.SyncErrors => call.Kind is DiskCallKind.Sync or DiskCallKind.SyncDirectory,
            DriveFault.WriteErrors or DriveFault.NoSpace => call.Kind is DiskCallKind.Write or DiskCallKind.Allocate,
            DriveFault.ReadOnly => creates
                || call.Kind is not (DiskCallKind.Open or DiskCallKind.CreateDirectory or DiskCallKind.Read or DiskCallKind.List),
            _ => creates,
        };
        if (!fails)
            return null;
        IOException error = Hit(plan.IsFull ? new DiskFullException($"injected {plan}") : new IOException($"injected {plan}"));
        _host!.Process?.Stores.Find(store => store.StorageId == _storageId)?.Store.Health.NoteError(error, call.Path);
        return error;
    }

    // A log is only appended to. The state has none, so it reads and creates tables when it is written.
    private IOException? FailDatabase(string directory)
        => plan.Fault is DriveFault.ReadErrors or DriveFault.NoInodes && !directory.Contains("/state", StringComparison.Ordinal)
            ? null
            : Hit(new KvException(plan.IsFull ? KvFailure.NoSpace : KvFailure.Io, $"injected {plan}"));

    // A node reopens a replica whose database has failed. In the simulation the whole process begins again.
    private IOException Hit(IOException error)
    {
        Hits++;
        if (plan.OfMetadata && error is KvException && _host!.Process is { } process)
            world.Clock.After(0, () => world.RestartSoon(process));
        return error;
    }
}
