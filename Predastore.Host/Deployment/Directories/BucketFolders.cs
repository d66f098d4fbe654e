using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>Polls <see cref="StoreFolders.BucketsIn"/> without waking the drive.</summary>
internal sealed class BucketFolders(string folder)
{
    private readonly PolledRead<string[]> _candidates = new(), _buckets = new();

    public string[] Find()
    {
        if (!Directory.Exists(folder) || MinioVolume.IsIn(folder))
            return [];
        string[] candidates = _candidates.Get(
            FileStamp.Of(folder),
            () => [.. Directory.EnumerateDirectories(folder).Where(path => ResourceName.IsValidBucket(Path.GetFileName(path)))]);
        return _buckets.Get(FileStamp.Of([folder, .. candidates]), () => StoreFolders.BucketsIn(folder));
    }
}
