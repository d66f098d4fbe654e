using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>If the ring survives the loss of a host, so does every upload that is committed.</summary>
internal static class HostDurability
{
    /// <param name="data">The new row.</param>
    /// <param name="isFenced">Without a fence, an upload only has to satisfy the ring that its gateway knew.</param>
    /// <param name="ring">The ring in force.</param>
    public static void Check(DataRow data, bool isFenced, RingRow ring)
    {
        int spread = ring.Members.CountBy(disk => disk.Host).Sum(host => Math.Min(host.Value, (int)ring.ParityShards));
        if (spread < ring.DataShards + ring.ParityShards || (data.Epoch != ring.Epoch && !isFenced))
            return;
        uint[] durable = [.. data.Placement.Where((_, shard) => !data.Missing.Contains((uint)shard))];
        foreach (IGrouping<string, RingMember> host in ring.Members.GroupBy(disk => disk.Host))
        {
            InvariantException.Check(
                durable.Except(host.Select(disk => disk.StorageId)).Count() >= data.DataShards,
                $"an upload with {data.DataShards} data shards on the disks {string.Join(' ', durable)} is lost with {host.Key}");
        }
    }
}
