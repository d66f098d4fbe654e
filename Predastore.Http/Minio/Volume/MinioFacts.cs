namespace Predastore.Http.Minio.Volume;

/// <summary>What decides the erasure coding of a store that takes MinIO's drives over.</summary>
/// <param name="DataShards">Of MinIO's standard storage class, in its largest pool.</param>
/// <param name="ParityShards">Of the same.</param>
/// <param name="UsedShare">How full all drives are together, from 0 to 1.</param>
public sealed record MinioFacts(int DataShards, int ParityShards, double UsedShare)
{
    internal static MinioFacts Of(MinioShape shape, DriveMap map)
    {
        int drives = map.Pools.MaxBy(pool => pool.Sum(set => set.Length))![0].Length, parity = shape.ParityOf(drives);
        double total = map.Drives.Sum(drive => (double)(drive.State?.BytesTotal ?? 0));
        double free = map.Drives.Sum(drive => (double)(drive.State?.BytesFree ?? 0));
        return new MinioFacts(drives - parity, parity, total > 0 ? 1 - (free / total) : 0);
    }
}
