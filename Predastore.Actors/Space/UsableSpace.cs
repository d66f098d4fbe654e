using Predastore.Actors.Client;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Space;

/// <summary>
/// Estimates how many more bytes of large objects fit. The sum of the free space says little: an object needs several disks, and
/// gets fewer data shards once some are full. So this fills the disks in steps, by the rules of <see cref="UploadPlan"/>. Pure.
/// </summary>
internal static class UsableSpace
{
    private const int Steps = 128;

    public static long Of(ClusterView cluster, IReadOnlyList<VolumeUsage> volumes)
    {
        double[] room = [.. volumes.Select(volume => volume.LacksInodes ? 0.0 : volume.Free)];
        Dictionary<uint, int> volumeOf = [];
        foreach ((int index, VolumeUsage volume) in volumes.Index())
        {
            foreach (uint disk in volume.Disks.Where(cluster.Ring.Nodes.ContainsKey))
                volumeOf[disk] = index;
        }

        double shardBytesMax = volumeOf.Values.Distinct().Sum(index => room[index]) / cluster.Geometry.Total / Steps, bytes = 0;
        while (Place() is var placement && UploadPlan.GeometryFor(placement.Count, cluster.Geometry) is { } code)
        {
            KeyValuePair<int, int>[] shards = [.. placement.CountBy(disk => volumeOf[disk])];
            double shardBytes = Math.Min(shardBytesMax, shards.Min(volume => room[volume.Key] / volume.Value));
            foreach ((int index, int count) in shards)
                room[index] -= count * shardBytes;
            bytes += code.K * shardBytes;
        }

        return (long)(bytes * FragmentLayout.BodyBytesMax / FragmentLayout.FragmentBytesMax);

        // As on the ring, hosts take turns, and emptier disks come first.
        List<uint> Place()
        {
            uint[] ready = [.. cluster.Ring.Members
                .Where(disk => volumeOf.TryGetValue(disk.StorageId, out int index) && room[index] >= 1)
                .OrderByDescending(disk => FreeShare(disk.StorageId))
                .GroupBy(disk => disk.Host, disk => disk.StorageId).SelectMany(host => host.Index())
                .OrderBy(turn => turn.Index).ThenByDescending(turn => FreeShare(turn.Item)).Select(turn => turn.Item)];
            List<uint> apart = UploadPlan.Apart(cluster, ready, cluster.Geometry);
            return apart.Count > cluster.Geometry.M ? apart : [.. ready.Take(cluster.Geometry.Total)];
        }

        double FreeShare(uint disk) => room[volumeOf[disk]] / volumes[volumeOf[disk]].Total;
    }
}
