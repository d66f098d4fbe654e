using Predastore.Shards.Disk;

namespace Predastore.Host.Status;

/// <summary>Tells whether a file or directory of this machine would be lost together with a data disk.</summary>
internal static class DataDrives
{
    /// <summary>The directory of such a disk; null if none is known.</summary>
    /// <param name="path">It need not exist.</param>
    /// <param name="disks">As their nodes report them. A container may see the same file system under another path.</param>
    public static string? Below(string path, IEnumerable<(string? Directory, string? FileSystem)> disks)
    {
        var mounts = MountTable.Read();
        string own = mounts.FileSystemOf(path);
        return disks.FirstOrDefault(disk => disk is ([_, ..] directory, [_, ..] system)
            && (system == own || (mounts.FileSystemOf(directory) == system && mounts.ShareDrive(path, directory)))).Directory;
    }
}
