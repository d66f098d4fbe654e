using System.Text.RegularExpressions;

namespace Predastore.Shards.Disk;

/// <summary>Where a folder lies.</summary>
/// <param name="MountPoint">Where its file system is mounted.</param>
/// <param name="Inner">
/// Its path inside that file system. A bind mount, such as the volume of a container, does not change it.
/// </param>
public sealed record FolderPlace(string MountPoint, string Inner)
{
    /// <summary>
    /// True if the folder is now the bare mount point of the file system that it was on. In a container the mount point stays,
    /// and only the path inside the file system grows, from <c>/</c> to <c>/mnt/disk1</c>.
    /// </summary>
    public bool IsBeneath(FolderPlace before) => Inner != before.Inner
        && (MountPoint.Length < before.MountPoint.Length || Inner.EndsWith(before.Inner.TrimEnd('/'), StringComparison.Ordinal));
}

/// <summary>The file systems that are mounted at one moment, and those that should be.</summary>
/// <param name="mountInfo">The text of <c>/proc/self/mountinfo</c>.</param>
/// <param name="fstab">The text of <c>/etc/fstab</c>.</param>
public sealed partial class MountTable(string mountInfo, string fstab)
{
    private const int LinksMax = 40;

    /// <summary>The table of this process. It is empty on systems other than Linux.</summary>
    public static MountTable Read() => new(TextOf("/proc/self/mountinfo"), TextOf("/etc/fstab"));

    /// <summary>Where a folder lies, or would lie if it were made. Null if the table does not tell.</summary>
    public FolderPlace? PlaceOf(string folder)
    {
        string path = Resolve(folder, LinksMax);
        return MountOf(path) is { } mount ? new FolderPlace(mount[4], Path.GetFullPath($"{mount[3]}/{path[mount[4].Length..]}/.")) : null;
    }

    /// <summary>
    /// Names the file system of a folder: its device, and the start of the kernel, which containers share. Empty if the table
    /// does not tell.
    /// </summary>
    public string FileSystemOf(string folder)
        => MountOf(Resolve(folder, LinksMax)) is { } mount && TextOf("/proc/sys/kernel/random/boot_id") is { Length: >= 8 } boot
            ? $"{boot[..8]}/{mount[2]}"
            : "";

    /// <summary>
    /// A text that changes if the drive of a folder is unplugged or set offline, or its file system becomes read-only. The kernel
    /// responds from memory, so a sleeping drive is not woken.
    /// </summary>
    public string DeviceStateOf(string folder)
    {
        if (MountOf(Resolve(folder, LinksMax)) is not { } mount)
            return "";

        // For a partition, the state is in the parent directory.
        string device = Resolve($"/sys/dev/block/{mount[2]}", LinksMax);
        string[] files = [$"{device}/size", $"{device}/device/state", $"{Path.GetDirectoryName(device)}/device/state"];
        return string.Join(' ', mount.Concat(files.Where(File.Exists).Select(TextOf)));
    }

    /// <summary>
    /// Names the mount that has a path; empty if the table does not tell. It follows no link, and so cannot hang with a drive.
    /// </summary>
    public string MountIdOf(string path) => MountOf(Path.GetFullPath(path)) is { } mount ? $"{mount[0]}/{mount[2]}" : "";

    /// <summary>The hardware below a folder. See <see cref="Drive.Of"/> for the thread to call this on.</summary>
    public Drive DriveOf(string folder) => MountOf(Resolve(folder, LinksMax)) is { } mount
        ? Drive.Of(mount[2], mount.SkipWhile(field => field != "-").ElementAtOrDefault(2) ?? "")
        : Drive.Unknown;

    /// <summary>True if two folders are known to fail together: they share a file system, a ZFS pool or a drive.</summary>
    public bool ShareDrive(string folder, string other) => PartsOf(folder).Intersect(PartsOf(other)).Any();

    private string[] PartsOf(string folder)
    {
        if (MountOf(Resolve(folder, LinksMax)) is not { } mount)
            return [];
        string source = mount.SkipWhile(field => field != "-").ElementAtOrDefault(2) ?? "";
        return
        [
            TypeOf(mount) == "zfs" ? $"pool {source.Split('/')[0]}" : $"device {mount[2]}",
            .. Drive.Of(mount[2], source).Serial.Split(", ", StringSplitOptions.RemoveEmptyEntries),
        ];
    }

    private string[]? MountOf(string path)
    {
        // Fields: id, parent, device, root, mount point, ..., "-", type. Of two mounts at one place the later one hides the
        // other.
        return Lines(mountInfo)
            .Where(fields => fields.Length > 4 && Holds(fields[4], path) && TypeOf(fields) != "autofs")
            .OrderBy(fields => fields[4].Length).LastOrDefault();
    }

    private static string? TypeOf(string[] fields) => fields.SkipWhile(field => field != "-").ElementAtOrDefault(1);

    /// <summary>The kind of the file system of a folder, such as <c>ext4</c>; null if the table does not tell.</summary>
    public string? TypeOf(string folder) => MountOf(Resolve(folder, LinksMax)) is { } mount ? TypeOf(mount) : null;

    /// <summary>True if the file system of a folder is known to outlast a restart of the machine or container.</summary>
    public bool IsPersistent(string folder) => TypeOf(folder) is not (null or "tmpfs" or "ramfs" or "devtmpfs" or "overlay");

    /// <summary>The mount point that <c>/etc/fstab</c> names for a folder, if nothing is mounted there; else null.</summary>
    public string? MissingMountOf(string folder)
    {
        string path = Resolve(folder, LinksMax);
        int mounted = PlaceOf(folder)?.MountPoint.Length ?? int.MaxValue;
        return Lines(fstab).Where(fields => fields.Length > 2 && !fields[0].StartsWith('#'))
            .Select(fields => fields[1].TrimEnd('/')).FirstOrDefault(point => point.Length > mounted && Holds(point, path));
    }

    private static bool Holds(string mountPoint, string path)
        => $"{path}/".StartsWith($"{mountPoint.TrimEnd('/')}/", StringComparison.Ordinal);

    private static IEnumerable<string[]> Lines(string text) => text.Split('\n').Select(line => line
        .Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        .Select(field => Octal().Replace(field, escape => $"{(char)Convert.ToInt32(escape.Value[1..], 8)}")).ToArray());

    // Follows symbolic links, also where their target does not exist.
    private static string Resolve(string path, int linksLeft)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Path.GetDirectoryName(path) is not { } parent)
            return path;
        parent = Resolve(parent, linksLeft);
        path = Path.Combine(parent, Path.GetFileName(path));
        return linksLeft > 0 && new FileInfo(path).LinkTarget is { } target
            ? Resolve(Path.GetFullPath(target, parent), linksLeft - 1)
            : path;
    }

    private static string TextOf(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex Octal();
}
