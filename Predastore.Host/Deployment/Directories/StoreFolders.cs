using System.Runtime.InteropServices;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Host.Deployment.Directories;

/// <summary>Tells what a directory of <c>s3d server</c> holds, and whether a store may use it.</summary>
internal static partial class StoreFolders
{
    private const string Own = LocalPaths.StoreFolder;

    /// <summary>False for a new disk, which has neither the note nor a member file yet.</summary>
    public static bool IsSetUp(string own)
        => File.Exists(Path.Combine(own, StoreNote.FileName)) || File.Exists(Path.Combine(own, StorePaths.MemberFileName));

    /// <summary>The cluster that the disk of a <c>_predastore</c> belongs to, or null.</summary>
    public static Guid? ClusterOf(string own) => IdentityOf(Path.Combine(own, StorePaths.DiskName))?.ClusterId;

    // The node itself reports a disk that it cannot read, and goes on without it.
    public static DiskIdentity? IdentityOf(string disk)
    {
        try
        {
            return StorageIdentity.TryRead(new FileDisk(), disk);
        }
        catch (Exception error) when (error is IOException or IdentityException)
        {
            StoreFiles.HasFailed = true;
            return null;
        }
    }

    /// <summary>Empty folders with the name of a bucket. Scripts make them, because MinIO takes them for buckets.</summary>
    /// <remarks>Those of a MinIO volume are imported once, and must not come back after they are deleted.</remarks>
    public static string[] BucketsIn(string folder) => !Directory.Exists(folder) || MinioVolume.IsIn(folder) ? [] :
    [
        .. Directory.EnumerateDirectories(folder).Select(path => Path.GetFileName(path))
            .Where(name => ResourceName.IsValidBucket(name) && IsEmptyFolder(Path.Combine(folder, name))),
    ];

    public static void RequireUsable(string folder, bool allowsOtherFiles = false, IReadOnlyList<string>? minioDrives = null)
    {
        bool isImported = (minioDrives ??= []).Contains(folder);
        if (File.Exists(folder))
            throw new StartupException($"{folder} is a file; specify a data directory");

        // A store that is already there must still start, and gets a warning.
        if (!(isImported && MinioVolume.IsIn(folder)) && !Directory.Exists(Path.Combine(folder, Own))
            && MinioVolume.FindBucketAround(folder) is { } bucket)
        {
            throw new StartupException($"{bucket} would be a bucket of MinIO, and deleting that bucket would erase this store; "
                + $"specify {Path.Join(Path.GetDirectoryName(bucket), ".predastore")}, which MinIO ignores, or another drive");
        }

        if (!Directory.Exists(folder))
            return;
        try
        {
            string[] entries = [.. Directory.EnumerateFileSystemEntries(folder).Select(entry => Path.GetFileName(entry))];
            if (entries.Contains(Own))
                _ = Directory.GetFileSystemEntries(Path.Combine(folder, Own));
            else if (!isImported && MinioVolume.IsIn(folder))
                throw new StartupException(MinioAdvice.For(folder, minioDrives));
            else if (!isImported && !allowsOtherFiles)
                RequireUnused(folder, [.. entries.Except(BucketsIn(folder)).Order(StringComparer.Ordinal)]);
        }
        catch (UnauthorizedAccessException)
        {
            throw NoRights(folder);
        }
    }

    /// <summary>The error for a folder of another user.</summary>
    public static StartupException NoRights(string folder) => new(OperatingSystem.IsWindows()
        ? $"user {Environment.UserName} has no permission to use {folder}; give that user full control of the directory"
        : $"user {UserId()} has no permission to use {folder}; run 'chown -R {UserId()} {folder}' as root, "
            + "or run s3d as the owner of the directory (in a container: the image with the tag 'root')");

    private static void RequireUnused(string folder, string[] entries)
    {
        if (Array.Find(entries, name => !StrayFiles.IsStray(name)) is { } foreign)
            throw new StartupException(
                $"{folder} contains {foreign}, which does not belong to this store, so nothing was changed; "
                    + "specify an empty directory, or start once with --compat to leave the other files beside the store");
    }

    private static bool IsEmptyFolder(string path)
    {
        try
        {
            return !StrayFiles.OtherNamesIn(path).Any();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint UserId();
}
