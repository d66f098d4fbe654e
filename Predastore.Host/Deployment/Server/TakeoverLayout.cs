using Predastore.Host.Config;
using Predastore.Http.Minio.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Chooses the erasure coding of a store that takes MinIO's drives over. The recommended scheme survives more, but can need more
/// space: on four hosts it is 2+2, which turns drives that are 70 % full with 12+4 into 105 %. Pure.
/// </summary>
internal static class TakeoverLayout
{
    /// <summary>Above this share, the disks would be nearly low on space from the start.</summary>
    public const double UsedShareMax = 0.8;

    /// <summary>MinIO's scheme if the recommended one would not fit; else null.</summary>
    public static ClusterLayout? Adopt(ClusterLayout recommended, MinioFacts minio, int disks)
    {
        ClusterLayout adopted = recommended with { Data = minio.DataShards, Parity = minio.ParityShards };
        double growth = SizeFactor(recommended) / SizeFactor(adopted);
        return growth > 1 && minio.UsedShare * growth > UsedShareMax && adopted.Data + adopted.Parity <= disks ? adopted : null;
    }

    public static double SizeFactor(ClusterLayout layout) => (double)(layout.Data + layout.Parity) / layout.Data;

    public static string Explain(ClusterLayout adopted)
        => $"the store keeps MinIO's erasure coding {adopted.Data}+{adopted.Parity}, because the usual scheme would not fit";
}
