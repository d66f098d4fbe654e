using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// The disks as the migration of one process sees them. Shards are really read back. Space and metadata copies are models.
/// </summary>
internal sealed class SimMigrationCluster(SimProcess process, SimWorld world, ReclaimLedger ledger, ReclaimPlan plan)
    : IMigrationCluster
{
    private const long PlentyBytes = 1 << 30, BatchBytes = 30_000;

    public bool IsNearlyFull => plan.IsFull;

    /// <summary>
    /// The highest log index that anybody knew when this process last waited for the metadata copies. A deletion that follows
    /// must obey a stop up to there. A later stop may find it on its way to the source.
    /// </summary>
    public ulong DecidedAt { get; private set; }

    public Task<SpacePlan?> PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
        => Task.FromResult<SpacePlan?>(new(migrations.Sum(one => one.RemoteBytes), plan.IsFull ? 0 : PlentyBytes)
        {
            WorkingRoom = PlentyBytes,
            FinalRoom = PlentyBytes,
            BatchBytes = BatchBytes,
            BytesPerVersion = 100,
        });

    public Task<string?> ReadBackAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
        => new ShardReadBack(process.Maintenance).RunAsync(row, bucket, cancel);

    public Task<bool> HaveMetadataCopiesAsync(ulong index, CancellationToken cancel)
    {
        DecidedAt = world.KnownTo;
        return Task.FromResult(index <= ledger.MetadataCopiesIndex);
    }
}
