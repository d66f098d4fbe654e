using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>The metadata has origin 7, was restored at 100, has stamp 50, and has recorded 10 boots of the disk.</summary>
public sealed class DiskCheckpointsSpecs
{
    private static readonly Guid Disk = Guid.NewGuid();

    [Theory]
    [InlineData(7, 100, 50, 10, "Current")]
    [InlineData(7, 100, 51, 10, "Older")]
    [InlineData(7, 100, 50, 11, "Older")]
    [InlineData(6, 99, 51, 11, "Current")]
    [InlineData(8, 101, 1, 1, "Doubtful")]
    public void Checkpoint_should_decide_however_often_a_start_has_failed(
        uint origin, long restoredMs, ulong stamp, ulong boots, string age)
        => Assert.Equal(age, Compare(new() { Origin = origin, RestoredMs = restoredMs, Stamp = stamp, Boots = boots }, 500, 1));

    [Theory]
    [InlineData(1, 11, "Current")]
    [InlineData(1, 12, "Doubtful")]
    [InlineData(1, 14, "Older")]
    [InlineData(3, 12, "Current")]
    [InlineData(3, 15, "Older")]
    public void Boot_count_should_decide_for_a_disk_without_a_checkpoint(int nodes, ulong boots, string age)
        => Assert.Equal(age, Compare(new DiskCheckpoint(), boots, nodes));

    [Fact]
    public void Checkpoint_should_keep_its_golden_bytes() => Assert.Equal(
        "0D070000001064193200000000000000200A28033201AB3809",
        Convert.ToHexString(DiskCheckpoints.Of(
            100, new() { Origin = 7, Stamp = 50 }, new() { Boots = 10 },
            new SessionRow { Id = 3, Nonce = ByteString.CopyFrom(0xAB), Reported = 9 }).ToByteArray()));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replacement_disk_should_get_checkpoints_with_its_own_boot_count(bool viewLags)
    {
        (MemoryDisk disk, ClusterViewHolder cluster, Guid replacement) = (new(), new(), Guid.NewGuid());
        Job job = new RollbackGuard(null!, disk, cluster, () => true, NullLogger.Instance).JobOf(1, _ => "/disk");
        Mount(Disk);
        await RunAsync(Disk, boots: 10, stamp: 50);

        disk.DeleteDirectory("/disk");
        Mount(replacement);
        if (viewLags)
            await RunAsync(Disk, boots: 10, stamp: 51);
        await RunAsync(replacement, boots: 1, stamp: 52);

        DiskCheckpoint stored = new CursorFile<DiskCheckpoint>(disk, "/disk", DiskCheckpoints.FileName).Read();
        Assert.Equal((1UL, 52UL), (stored.Boots, stored.Stamp));

        void Mount(Guid uuid)
        {
            disk.CreateDurableDirectory("/disk");
            IdentityFile.Write(disk, "/disk", new DiskIdentity(Guid.NewGuid(), IdentityKind.Storage, 1, uuid, 0, 1));
        }

        Task RunAsync(Guid uuid, ulong boots, ulong stamp)
        {
            var ring = new RingRow { DataShards = 1 };
            ring.Members.Add(new RingMember { StorageId = 1, Node = 1, Host = "host", Weight = 1 });
            cluster.Current = ClusterView.From(new QueryResult
            {
                Cluster = new() { ClusterId = ByteString.CopyFrom(new byte[16]), FeatureLevel = Feature.RollbackDetection },
                Rings = { ring },
                Counters = new() { Origin = 7, Stamp = stamp },
                Storages = { new StorageRow { Id = 1, Boots = boots, DiskUuid = ByteString.CopyFrom(uuid.ToByteArray(true)) } },
            });
            return job.Round(new JobRound(CancellationToken.None));
        }
    }

    private static string Compare(DiskCheckpoint seen, ulong boots, int nodes) => DiskCheckpoints.Compare(
        seen, new DiskIdentity(Guid.Empty, IdentityKind.Storage, 1, Disk, 0, boots), new QueryResult
        {
            Cluster = new() { RestoredMs = 100 },
            Counters = new() { Origin = 7, Stamp = 50 },
            Storages = { new StorageRow { Id = 1, Boots = 10, DiskUuid = ByteString.CopyFrom(Disk.ToByteArray(true)) } },
            Sessions = { Enumerable.Range(1, nodes).Select(node => new SessionRow { Node = (uint)node }) },
        }).ToString();
}
