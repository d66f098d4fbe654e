using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Store.Slowness;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// A whole cluster on a virtual clock, on one thread: gates, sessions, metadata group, stores and maintenance are the production
/// code, disks and network are models that fail. First a calm start, then trouble of the kinds that the seed drew while clients work,
/// with the oracles after each step; then everything is healed, and the cluster has to converge.
/// </summary>
internal sealed partial class ClusterSimulation(ClusterSettings settings) : SimWorld(settings)
{
    private const int StartMsMax = 20_000;
    private const int ConvergeMs = 30_000;

    private readonly FalseAlarms _alarms = new();
    private long _healsAt;

    public ReplicaComparisons Comparisons => field ??= new(this);

    public override void ObserveCluster(SimProcess process, QueryResult cluster)
    {
        if (_alarms.Find(process, cluster) is { } alarm)
            Fail(new InvariantException($"false alarm: {alarm}"));
    }

    protected override void ObserveStart(SimProcess process)
    {
        foreach (uint id in process.Host.NewDisks)
            process.After(1, () => _ = process.JoinAsync(id, RegisterDiskAsync(process, id)));
        if (Settings.Troubles.Contains(Trouble.OnePort))
            new SimLatencyProbes(this, process).Start(SimLatencyProbes.LinksOnly);
        if (Settings.Bug.Length == 0 && Settings.Seed % 4 == 0)
            Comparisons.Start(process, () => _ready && !_healed);
    }

    protected override void Play()
    {
        foreach (SimHost host in Hosts)
            Start(host);
        Bootstrap();
        RunUntil(Clock.Now + StartMsMax, () => _ready);
        InvariantException.Check(_ready, "the cluster did not start");
        Network.Calm = false;
        _healsAt = Clock.Now + Settings.TroubledMs;
        StartWork();
        StartMaintenance();
        Clock.After(Settings.TroubleMs, Disturb);
        Drive?.Schedule();
        RunUntil(_healsAt);
        Heal();
        RunUntil(Clock.Now + ConvergeMs);
        CheckConverged();
        Compression.CheckEnded();
        Drive?.CheckReturned();
    }

    private void Heal()
    {
        _healed = true;
        _working = false;
        Network.Heal();
        foreach (SimHost host in Hosts)
        {
            Mend(host);
            if (host.Process is not { } process)
                Start(host);
            else if (process.Frozen)
                Clock.After(0, process.Thaw); // By the clock: it may lose its power in an I/O that it has put off.
        }

        Note("healed");
        Clock.After(500, Scrub);
    }

    private static void Mend(SimHost host)
    {
        foreach (MemoryDisk disk in host.Disks.Values.Append(host.ReplicaDisk))
            Mend(disk);
        host.Databases.Fault = null;
    }

    private static void Mend(MemoryDisk disk) => (disk.Fault, disk.CapacityBytes) = (null, 1L << 40);
}
