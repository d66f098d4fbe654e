using System.Diagnostics.Metrics;
using Predastore.Actors.Client;
using Predastore.Host.Status;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Series with the value 1 whose labels give the names for the numbers in all other series.</summary>
internal sealed class NameMetrics(NodeContext context)
{
    public Meter MakeMeter()
    {
        Meter meter = context.Meters.Create("Names");
        meter.CreateObservableGauge("predastore.peer.info", Nodes, null,
            "The name of each node, including this one. The value is always 1.");
        meter.CreateObservableGauge("predastore.disk.info", Disks, null,
            "The name, directory, device and serial number of a disk. The value is always 1.");
        return meter;
    }

    // Every node names all, because a node that is down cannot name itself.
    private IEnumerable<Measurement<int>> Nodes()
        => context.Names.Nodes.Select(node => new Measurement<int>(1, new("peer", node.Number), new("name", node.Name)));

    private IEnumerable<Measurement<int>> Disks()
    {
        Dictionary<uint, StorageReport> reports = context.Node.Reports.Own().Storages.ToDictionary(disk => disk.Id);
        ClusterNames names = context.Names;
        return context.Cluster.Now.StoragesOf(context.Plan.Node).Select(disk => new Measurement<int>(
            1, new("storage", disk.Id), new("name", names.OfDisk(disk.Id)), new("path", names.PathOf(disk.Id)),
            new("device", reports.GetValueOrDefault(disk.Id)?.Device ?? ""),
            new("serial", reports.GetValueOrDefault(disk.Id)?.Serial ?? "")));
    }
}
