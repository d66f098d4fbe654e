using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>The rows of the cluster itself: ring, disks, sessions and replicas.</content>
public sealed partial class MetadataQueries
{
    private const int DigestBytes = 16;

    private QueryResult Answer(GetCluster query)
    {
        if (query.Comparison)
            return new QueryResult { Comparison = _rows.ReplicaComparison() };

        Counters counters = _rows.Counters();
        var result = new QueryResult
        {
            Cluster = _rows.Cluster(),
            Counters = counters,
            HealBacklog = counters.HealBacklog,
            GarbageBacklog = counters.GarbageRows,
            Holds = HoldRows.Read(_rows),
        };
        if (query.UseOf != 0)
        {
            result.StorageUse.Add(new StorageUse { StorageId = query.UseOf, DataRows = _rows.StorageUse(query.UseOf) });
            return result;
        }

        if (!counters.ShapesCounted.IsEmpty)
            result.Shapes.AddRange(_rows.Shapes());

        List<StorageRow> storages = _rows.Storages();
        StorageUse[] uses =
            [.. storages.Select(disk => new StorageUse { StorageId = disk.Id, DataRows = _rows.StorageUse(disk.Id) })];
        if (query.WantsDigest && (result.ClusterDigest = Digest(result.Cluster, storages, uses)) == query.KnownDigest)
            return result;

        ulong newest = result.Cluster?.Epoch ?? 0;
        ulong history = Math.Min(newest, (ulong)Limit(Math.Max(1, query.RingHistory), RowsMax));
        for (ulong epoch = newest; epoch > newest - history; epoch--)
        {
            if (_rows.Ring(epoch) is { } ring) result.Rings.Add(ring);
        }

        result.Storages.AddRange(storages);
        result.StorageUse.AddRange(uses);
        result.Sessions.AddRange(_rows.Sessions());

        // Pins can be large, and only the replicas need them.
        foreach (SessionRow session in result.Sessions) session.Pins = null;
        result.Replicas.AddRange(_rows.Replicas());
        return result;
    }

    // It leaves out what changes all the time: boot counts, free space, and how many rows name a disk.
    private static ByteString Digest(ClusterRow? cluster, List<StorageRow> storages, StorageUse[] uses)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(cluster?.ToByteArray() ?? []);
        foreach ((StorageRow disk, StorageUse use) in storages.Zip(uses))
        {
            StorageRow steady = disk.Clone();
            (steady.Boots, steady.Nonce, steady.Space) = (Math.Min(use.DataRows, 1), ByteString.Empty, null);
            hash.AppendData(steady.ToByteArray());
        }

        return ByteString.CopyFrom(hash.GetHashAndReset().AsSpan(0, DigestBytes));
    }
}
