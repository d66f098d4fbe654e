using Predastore.Shards.Disk;

namespace Predastore.Http.Minio.Volume;

/// <summary>Recognizes the directories of MinIO, so that no store is created where MinIO could delete it.</summary>
public static class MinioVolume
{
    private const int LinksMax = 8;

    /// <summary>True if any kind of MinIO has used the directory.</summary>
    public static bool IsIn(string directory) => Directory.Exists(Path.Join(directory, MinioDrive.SystemBucket));

    public static bool HasFormat(string directory)
        => File.Exists(Path.Join(directory, MinioDrive.SystemBucket, MinioDrive.FormatName));

    /// <summary>
    /// The directory at or above an absolute path that a MinIO on that drive would list as a bucket; null if there is none.
    /// Neither directory need exist.
    /// </summary>
    /// <exception cref="IOException">A symbolic link cannot be resolved.</exception>
    public static string? FindBucketAround(string path) => FindBucketAround(path, LinksMax);

    /// <summary>How many drives the pool of a MinIO directory has.</summary>
    /// <exception cref="MinioVolumeException">This kind of MinIO cannot be imported. The message says what to do
    /// instead.</exception>
    public static int DrivesInPoolOf(string directory)
    {
        DriveFormat? format = DriveFormat.Of(new MinioDrive(directory).Describe());
        return format?.Sets.Sum(set => set.Length) ?? throw new MinioVolumeException(
            $"{directory} contains MinIO data without a readable format.json; {MinioVolumeException.MigrateOnline}");
    }

    internal static bool IsBucketName(string name) => char.IsAsciiLetterOrDigit(name[0]) && !StrayFiles.IsStray(name);

    private static string? FindBucketAround(string path, int linksLeft)
    {
        for (var directory = new DirectoryInfo(path); directory.Parent is { } parent; directory = parent)
        {
            if (IsBucketName(directory.Name) && IsIn(parent.FullName))
                return directory.FullName;
            if (linksLeft > 0 && directory.LinkTarget is not null
                && FindBucketAround(directory.ResolveLinkTarget(returnFinalTarget: true)!.FullName, linksLeft - 1) is { } bucket)
                return bucket;
        }

        return null;
    }
}
