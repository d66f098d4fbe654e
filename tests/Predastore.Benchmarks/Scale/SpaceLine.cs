using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Benchmarks.Scale.Rack;
using Predastore.Shards.Crypto;

namespace Predastore.Benchmarks.Scale;

internal sealed class SpaceLine : IScaleLine
{
    // A terabyte is so many shards here.
    private const long Terabyte = 500;
    private const double FullShare = 0.95;
    private const int ObjectsBetweenReports = 500;

    public int Number => 13;

    public string Title => "Filling 8 hosts with disks of 10 TB and 8 with disks of 20 TB, without weights";

    public string Basis => "real placement, a model of the disks";

    public Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder);
        Dictionary<uint, long> used = rack.View.Storages.Keys.ToDictionary(id => id, _ => 0L);
        (ClusterView view, HashSet<uint> none, bool isFull) = (rack.View, [], false);
        for (ulong i = 0; !isFull; i++)
        {
            if (i % ObjectsBetweenReports == 0)
                view = new ClusterView(Guid.Empty, 1, view.Geometry, view.Ring, used.ToDictionary(disk => disk.Key, Row));
            foreach (uint disk in UploadPlan.Make(view, ObjectHash.Compute(Guid.Empty, i), _ => true, none).Placement)
                isFull |= ++used[disk] >= SizeOf(disk) * FullShare;
        }

        run.AtLeast("capacity in use when the first disk is full", 100.0 * used.Values.Sum() / used.Keys.Sum(SizeOf), 90, "%");
        return Task.CompletedTask;
    }

    private static long SizeOf(uint disk) => (SimulatedRack.NodeOf(disk) <= 8 ? 10 : 20) * Terabyte;

    private static StorageRow Row(KeyValuePair<uint, long> disk) => new()
    {
        Id = disk.Key,
        Space = new SpaceRow { BytesTotal = (ulong)SizeOf(disk.Key), BytesFree = (ulong)(SizeOf(disk.Key) - disk.Value) },
    };
}
