using System.Globalization;
using Predastore.Actors.Migration;
using Predastore.Shards.Disk;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Records on a drive which store converts a bucket, and how far it has come. So neither a second store nor a restored backup
/// takes MinIO's files for complete. A record is the empty directory <c>_reclaiming/.converted/BUCKET/OWNER-BATCH</c>, which is
/// renamed and so needs no free space. It outlasts the conversion. Members block, and throw <see cref="IOException"/>.
/// </summary>
internal sealed class ConversionRecords(MinioDrive drive)
{
    private static readonly FileDisk Disk = new();

    private readonly string _root = Path.Join(drive.Root, MinioDrive.ReclaimingName, ".converted");

    public IEnumerable<BucketConversion> All => !KeyTree.Exists(_root) ? []
        : Directory.EnumerateDirectories(_root).Select(path => Of(Path.GetFileName(path))).OfType<BucketConversion>();

    /// <summary>Returns once the record is durable. The bucket must be a valid name.</summary>
    /// <exception cref="MinioVolumeException">Another store converts the bucket.</exception>
    public void Advance(string bucket, BucketConversion next)
    {
        BucketConversion? last = Of(bucket);
        if (last is not null && last.Owner != next.Owner)
            throw new MinioVolumeException($"another store has begun to convert the bucket {bucket} on {drive.Root}");
        if (last?.Batch >= next.Batch)
            return;
        string directory = Path.Join(_root, bucket);
        if (last is null)
            Directory.CreateDirectory(PathOf(next));
        else
            Directory.Move(PathOf(last), PathOf(next));
        string[] changed = last is null ? [directory, _root, Path.GetDirectoryName(_root)!, drive.Root] : [directory];
        Array.ForEach(changed, Disk.SyncDirectory);

        string PathOf(BucketConversion record) => Path.Join(directory, $"{record.Owner}-{record.Batch}");
    }

    private BucketConversion? Of(string bucket)
    {
        string directory = Path.Join(_root, bucket);
        foreach (string path in KeyTree.Exists(directory) ? Directory.EnumerateDirectories(directory) : [])
        {
            if (Path.GetFileName(path).Split('-') is [var first, var second]
                && long.TryParse(first, CultureInfo.InvariantCulture, out long owner)
                && ulong.TryParse(second, CultureInfo.InvariantCulture, out ulong batch))
                return new BucketConversion { Bucket = bucket, Owner = owner, Batch = batch };
        }

        return null;
    }
}
