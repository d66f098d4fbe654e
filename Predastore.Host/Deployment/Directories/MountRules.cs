using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// Tells a new drive from a mistyped path and from a bare mount point, where data would fill the system disk. Each rule returns
/// what is wrong and what to do, or null. Pure.
/// </summary>
internal static class MountRules
{
    /// <summary>The operator creates this file in a directory to switch the rules off for it.</summary>
    public const string OverrideFile = ".allow-unmounted";

    /// <summary>For a directory that may be on the system disk, unless it has had a file system of its own.</summary>
    public static string? WhyUnusable(FoundDirectory directory, ClusterMember? member) => directory switch
    {
        { Works: false } => directory.Failure ?? directory.Refusal,
        { AllowsUnmounted: true } or { Disk: not null } or { State: not null } or { HasReplica: true } => null,
        { MissingMount: { } point } => Advice(directory.Path, $"/etc/fstab names a file system for {point} that is not mounted"),
        { ParentExists: false } when member is not null => Missing(directory),
        _ => WhyUnmounted(directory.Path, directory.Place, member?.Mounts),
    };

    /// <summary>For an empty directory beside the data disks that a host already has.</summary>
    public static string? WhyNoDisk(FoundDirectory directory, ClusterMember member, IReadOnlyList<FoundDirectory> disks)
    {
        if (WhyUnusable(directory, member) is { } why)
            return why;
        bool isSibling = disks.All(disk => disk.Place?.MountPoint == directory.Place?.MountPoint)
            && disks.Any(disk => Path.GetDirectoryName(disk.Path) == Path.GetDirectoryName(directory.Path));
        if (isSibling || directory.AllowsUnmounted)
            return null;
        if (directory.Place is not { MountPoint: var mount } || disks.Count == 0)
            return directory.Exists ? null : Missing(directory);

        // The volume of a container is always a mount. If the disk behind it is missing, only its path inside grows.
        bool isShared = disks.Any(disk => disk.Place is { } other && LocalPaths.IsWithin(other.MountPoint, mount));
        bool isBareVolume = mount == directory.Path && directory.Place.Inner != "/"
            && disks.All(disk => disk.Place?.Inner == "/");
        if (!isShared && !isBareVolume)
            return null;
        return directory.Exists ? Advice(directory.Path, $"{directory.Path} has no file system of its own") : Missing(directory);
    }

    /// <summary>Compares an empty directory with the mount that was recorded for it.</summary>
    public static string? WhyUnmounted(string path, FolderPlace? place, IReadOnlyDictionary<string, FolderPlace>? mounts)
        => mounts?.GetValueOrDefault(path) is { } before && place?.IsBeneath(before) == true
            ? Advice(path, $"{path} was on its own file system, which is no longer mounted at {before.MountPoint}")
            : null;

    private static string Missing(FoundDirectory directory)
        => $"{directory.Path} does not exist; correct the path, or mount a drive there";

    private static string Advice(string path, string cause)
        => $"{cause}; mount a drive there, or create the file {Path.Combine(path, OverrideFile)} to use the directory as it is";
}
