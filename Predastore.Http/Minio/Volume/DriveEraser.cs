using Predastore.Actors.Migration;
using Predastore.Shards.Disk;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// The only code that changes a drive of MinIO. It first renames the directory of the bucket, and deletes only there. So a MinIO
/// that starts by accident can neither serve half a bucket, nor heal deleted keys back. It deletes only the files that belong to
/// the listed versions of a key, and directories only when they are empty. Members block, and throw <see
/// cref="MinioVolumeException"/>.
/// </summary>
internal sealed class DriveEraser(MinioDrive drive)
{
    /// <summary>Of the empty directories that are removed. A key of 1,024 bytes has at most 512 levels.</summary>
    public const int DepthMax = 600;

    private static readonly FileDisk Disk = new();

    public DriveResponse Delete(string bucket, DriveDeletion deletion)
    {
        drive.RequireMounted();
        if (bucket == MinioDrive.SystemBucket)
            throw new MinioVolumeException("MinIO's own files are never deleted");
        if (drive.LastUsed > deletion.LastUsed)
            throw new MinioVolumeException($"MinIO has run on {drive.Root} since the consent");
        string root = RootOf(bucket);
        var response = new DriveResponse();
        Change(root, () => new ConversionRecords(drive).Advance(bucket, deletion.Conversion ?? new()));
        Change(root, () => Rename(drive.OriginalPath(bucket), root));
        HashSet<string> changed = [];
        foreach (KeyDeletion key in deletion.Keys)
        {
            if (KeyTree.Find(root, key.Key) is not { } meta)
                continue;
            if (meta.LastWriteTimeUtc.Ticks == key.FileModified)
                Change(meta.DirectoryName!, () => changed.Add(DeleteKey(root, meta, key)));
            else
                response.ChangedKeys.Add(key.Key);
        }

        // Nobody would delete files that a power cut brings back after the end of the migration.
        foreach (string directory in changed.Where(Directory.Exists))
            Change(directory, () => Disk.SyncDirectory(directory));
        return response;
    }

    /// <summary>Files that belong to no version stay, and so do their directories.</summary>
    public DriveResponse RemoveBucket(string bucket)
    {
        string root = RootOf(bucket);
        if (KeyTree.Exists(root))
            Change(root, () => RemoveEmptyTree(new DirectoryInfo(root), 0));
        return new DriveResponse();
    }

    // A link would lead the deletion to files that are not on the drive.
    private string RootOf(string bucket)
    {
        string root = drive.ReclaimedPath(bucket);
        foreach (string path in new[] { Path.GetDirectoryName(root)!, root })
        {
            if (MinioVolumeException.Guard(path, () => new DirectoryInfo(path).LinkTarget) is not null)
                throw new MinioVolumeException($"{path} is a symbolic link; replace it with the directory itself");
        }

        return root;
    }

    private static void Rename(string from, string to)
    {
        if (KeyTree.Exists(to) || !KeyTree.Exists(from))
            return;
        if (new DirectoryInfo(from).LinkTarget is not null)
            throw new MinioVolumeException(
                $"{from} is a symbolic link; finish its migration instead, and delete its files yourself");
        string parent = Directory.CreateDirectory(Path.GetDirectoryName(to)!).FullName;
        Disk.SyncDirectory(Path.GetDirectoryName(from)!);
        Directory.Move(from, to);
        Disk.SyncDirectory(parent);
        Disk.SyncDirectory(Path.GetDirectoryName(from)!);
    }

    // The xl.meta goes last, because without it nothing would lead to the part files after a crash. Returns the deepest
    // directory that remains.
    private static string DeleteKey(string root, FileInfo meta, KeyDeletion key)
    {
        string home = meta.DirectoryName!;
        foreach (string name in key.DataDirectories)
        {
            if (!Guid.TryParse(name, out Guid id)
                || new DirectoryInfo(Path.Join(home, $"{id}")) is not { Exists: true, LinkTarget: null } data)
                continue;
            foreach (FileInfo part in data.GetFiles("part.*"))
                part.Delete();
            TryRemove(data.FullName);
        }

        meta.Delete();
        while (home.Length > root.Length && TryRemove(home))
            home = Path.GetDirectoryName(home)!;
        return home;
    }

    private static void RemoveEmptyTree(DirectoryInfo directory, int depth)
    {
        foreach (DirectoryInfo child in directory.EnumerateDirectories().Where(one => depth < DepthMax && one.LinkTarget is null))
            RemoveEmptyTree(child, depth + 1);
        TryRemove(directory.FullName);
    }

    // False if the directory is not empty: the keys "a" and "a/b" share one.
    private static bool TryRemove(string directory)
    {
        try
        {
            Directory.Delete(directory);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void Change(string path, Action change)
    {
        try
        {
            change();
        }
        catch (UnauthorizedAccessException error)
        {
            throw new MinioVolumeException($"there is no permission to change {path}; run s3d as the user that ran MinIO", error);
        }
        catch (IOException error)
        {
            throw new MinioVolumeException($"cannot change {path}: {error.Message.TrimEnd('.')}; check the drive", error);
        }
    }
}
