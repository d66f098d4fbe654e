using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Space;

/// <summary>
/// Plans the space of migrations. The room comes from each file system by the rules of <see cref="UsableSpace"/>, because the
/// pools of a MinIO differ in how full they are. Pure.
/// </summary>
internal static class MigrationSpace
{
    /// <summary>
    /// The share of each file system, beyond its reserve, that stays free for clients while a source is deleted.
    /// </summary>
    public const double ClientShare = 0.03;

    // The rows of a version in one database, and what a shard takes beyond its bytes.
    private const long RowBytes = 1 << 10, ShardBytes = 1 << 10;
    private const int BatchesPerStore = 100;

    /// <param name="cluster">The ring and its scheme.</param>
    /// <param name="volumes">The file systems.</param>
    /// <param name="migrations">The running migrations.</param>
    /// <param name="storesCopies">True if small objects are stored as M+1 copies.</param>
    public static SpacePlan Of(
        ClusterView cluster, IReadOnlyList<VolumeUsage> volumes, IReadOnlyList<MigrationRow> migrations, bool storesCopies)
    {
        (int k, int m, int shards) = (cluster.Geometry.K, cluster.Geometry.M, cluster.Geometry.Total);
        double rawPerByte = (double)shards / k * FragmentLayout.FragmentBytesMax / FragmentLayout.BodyBytesMax;

        // Each replica and each metadata copy has all rows, including the data of tiny objects, and a log of them.
        int databases = 2 * (Math.Max(1, volumes.Count(volume => volume.Replicas.Count > 0)) + m + 1);
        double smallFactor = storesCopies ? (m + 1) / ((double)shards / k) : 1;
        long perVersion = (long)(((RowBytes * databases) + (ShardBytes * shards)) / rawPerByte);
        double coded = 0, copies = 0;
        foreach (MigrationRow migration in migrations.Where(one => one.Move.Phase <= MigrationPhase.CutOver))
        {
            RemoteSizes sizes = migration.Sizes ?? new RemoteSizes { StoredBytes = migration.RemoteBytes };
            coded += sizes.StoredBytes + (migration.RemoteVersions * (double)perVersion)
                + (sizes.TinyBytes * ((databases / rawPerByte) - 1));
            copies += migration.Reclaim?.Consent is { SavesSpace: true } ? 0 : sizes.SmallBytes * (smallFactor - 1);
        }

        return new SpacePlan(Bytes(coded + copies), Room(volume => volume.Free - LowMarkOf(volume)))
        {
            NeededWithoutCopies = Bytes(coded),
            WorkingRoom = Room(volume => volume.Free - (long)(volume.Total * ClientShare)),
            FinalRoom = Room(volume => volume.Free + volume.Other - (long)(volume.Total * ClientShare)),
            BatchBytes = Room(volume => volume.Total) / BatchesPerStore,
            LargestKey = migrations.Select(migration => migration.Sizes?.LargestKey ?? 0).DefaultIfEmpty().Max(),
            BytesPerVersion = perVersion,
            SmallFactor = smallFactor,
        };

        long Room(Func<VolumeUsage, long> free)
            => UsableSpace.Of(cluster, [.. volumes.Select(volume => volume with { Free = Math.Max(0, free(volume)) })]);
    }

    private static long Bytes(double count) => (long)Math.Clamp(count, 0, long.MaxValue / 2);

    // A little above the mark, so that a paused copy does not leave the disks low on space.
    private static long LowMarkOf(VolumeUsage volume)
    {
        var budget = new SpaceBudget(new DiskSpace(volume.Total, volume.Free));
        return budget.Floor(SpaceUse.Garbage) - budget.Floor(SpaceUse.Shards) + (volume.Total / 100);
    }
}
