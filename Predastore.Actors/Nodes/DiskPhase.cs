using Predastore.Actors.Health;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Objects;
using Predastore.Shards.Metrics;

namespace Predastore.Actors.Nodes;

/// <summary>
/// The fifth phase of a node's start: its data disks, their health, and the metadata copies on them. The disks are opened only
/// after the node has joined, because the cluster must accept each one.
/// </summary>
internal sealed class DiskPhase : IDisposable
{
    private readonly DiskMetrics _metrics;

    public DiskPhase(LocalPhase local, NetworkPhase network, MetadataPhase metadata, ObjectPhase objects)
    {
        (NodePeers peers, NodeReplica? replica, ObjectLayer layer) = (network.Peers, metadata.Replica, objects.Layer);
        _metrics = new DiskMetrics(local.Settings.Meters);
        Scrubs = new NodeScrubs(local.Disk, layer.Maintenance, peers, local.Logger) { Replica = replica?.Scrub };
        var opener = new DiskOpener(
            local.Disk, local.Monitored, local.Databases, _metrics, Scrubs.IndexRebuilt, local.Logger, local.Settings,
            local.Allows);
        All = new NodeDisks(
            opener, network.Service, Scrubs, objects.Jobs, () => network.Keeper.Current, local.Logger, local.Stopping);

        MetadataCopySource source = CopySource = new(replica, peers, local.Addresses, network.Client, network.Service);
        MetadataCopyServices parts = new(local.Disk, source, metadata.Access, local.Masters, TimeProvider.System, local.Logger)
        {
            Replica = source.Incarnation,
            Ledger = local.Disk.Ledger,
        };
        Copies = new(parts, source, peers, local.Addresses, All, Scrubs, local.Cluster, local.Databases, local.Stopping);
        replica?.MetadataCopies = Copies;

        var health = new DiskHealthCheck(All, Scrubs, peers, layer.Maintenance, local.Monitored, local.Logger)
        {
            Replica = replica,
        };
        layer.Maintenance.Corrupted = health.ReportAsync;
        Reporter = new HealReporter(layer.Proposer, local.Logger, objects.Jobs) { Corrupted = health.ReportAsync };
        objects.ShardFaulted += OnFault;
        Job latency = new NodeLatency(peers, All, local.Monitored, network.DropConnections)
            .Connect(SlowSettings.From(local.Hocon), layer, network.Service, replica, local.Logger);
        HealthJobs = [health.Job, latency];
    }

    public NodeDisks All { get; }

    public NodeScrubs Scrubs { get; }

    public MetadataCopyJobs Copies { get; }

    public MetadataCopySource CopySource { get; }

    public HealReporter Reporter { get; }

    public IReadOnlyList<Job> HealthJobs { get; }

    public void Dispose()
    {
        Copies.Dispose();
        _metrics.Dispose();
    }

    private void OnFault(ShardFault fault)
    {
        if (fault.Damaged)
            _metrics.For(fault.StorageId).FoundDamage();
        Reporter.Report(fault);
    }
}
