using Predastore.Host.Client;
using Predastore.Host.Deployment.Directories;
using Predastore.Http.Minio.Volume;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Server;

/// <summary>Checks that a second copy of a MinIO volume fits on the disks of a server.</summary>
internal static class ImportSpace
{
    // The row of a version is in the database, the Raft log and the metadata copy. It includes the data of a tiny object.
    private const long RowBytes = 4 << 10, InlineBytesMax = 4 << 10, RowCopies = 3, EmptyStoreBytes = 64 << 20;

    /// <param name="note">The layout of the store.</param>
    /// <param name="bytes">The size of all versions.</param>
    /// <param name="smallBytes">The share of them that is stored as M+1 copies instead of K+M shards.</param>
    /// <param name="versions">The number of versions.</param>
    public static long BytesPerDisk(StoreNote note, long bytes, long smallBytes, long versions)
    {
        long shards = ((bytes - smallBytes) / note.Data * (note.Data + note.Parity)) + (smallBytes * (note.Parity + 1));
        long metadata = (versions * RowBytes) + (Math.Min(smallBytes, versions * InlineBytesMax) * RowCopies);
        return ((shards + (shards / 50)) / note.Disks) + metadata + EmptyStoreBytes;
    }

    /// <exception cref="MinioVolumeException">A file system lacks the space for its directories.</exception>
    public static void Require(IEnumerable<string> directories, long bytesPerDisk, Func<string, DiskSpace> spaceOf)
    {
        string[] mounts = [.. Directory.GetLogicalDrives().Select(WithSeparator).OrderByDescending(mount => mount.Length)];
        foreach (IGrouping<string?, string> disks in directories.GroupBy(MountOf))
        {
            DiskSpace space = spaceOf(Existing(disks.First()));
            long reserve = new SpaceBudget(space).ReserveBytes, needed = (bytesPerDisk * disks.Count()) + reserve;
            if (space.FreeBytes < needed)
            {
                throw new MinioVolumeException($"the copy needs {StatusTable.Bytes(needed)} of free space in {disks.First()}, "
                    + $"including the disk reserve, but only {StatusTable.Bytes(space.FreeBytes)} is free; enlarge "
                    + "the disk, or import onto another one with 's3d server NEW_DIR --import-minio MINIO_DIR'");
            }
        }

        string? MountOf(string directory)
            => Array.Find(mounts, mount => WithSeparator(Existing(directory)).StartsWith(mount, StringComparison.Ordinal));
    }

    private static string WithSeparator(string path)
        => Path.EndsInDirectorySeparator(path) ? path : path + Path.DirectorySeparatorChar;

    private static string Existing(string path) => Directory.Exists(path)
        ? Directory.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path
        : Existing(Path.GetDirectoryName(path) ?? throw new MinioVolumeException($"{path} does not exist; mount the disk"));
}
