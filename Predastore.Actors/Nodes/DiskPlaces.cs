using System.Collections.Concurrent;
using System.Text;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Tells a new disk from the bare mount point of a disk that is not mounted. For that the node notes where each path was, in its
/// own folder: the file <c>disk-ID.place</c> has the lines folder, disk uuid, mount point, and path inside the file system. ID
/// names the entry of the cluster file, whichever disk its folder holds. Older programs do not look at these files.
/// Thread-safe.
/// </summary>
/// <param name="disk">The files.</param>
/// <param name="nodeFolder">Keeps the notes; null to keep none.</param>
/// <param name="mounts">Reads what is mounted now.</param>
public sealed class DiskPlaces(IDisk disk, string? nodeFolder, Func<MountTable> mounts)
{
    private const int NoteBytesMax = 16 << 10;

    // The node directory of 's3d server' is on a data disk, so the files vanish with that disk.
    private readonly ConcurrentDictionary<(uint Id, string Folder), (Guid Uuid, FolderPlace Place)> _noted = [];

    /// <summary>Why a folder is the mount point of a disk that is not mounted, and what to do; null if nothing says so.</summary>
    /// <param name="storageId">The entry that names the folder.</param>
    /// <param name="folder">Its path.</param>
    /// <param name="wanted">The storage id that would get the folder, if it is another one.</param>
    public string? WhyUnmounted(uint storageId, string folder, uint? wanted = null)
    {
        // Look into the folder first, because that starts an automatic mount.
        bool empty = IsEmpty(folder);
        MountTable table = mounts();
        if (NoteOf(storageId, folder) is not var (uuid, before))
        {
            return empty && table.MissingMountOf(folder) is { } point
                ? Advice(wanted ?? storageId,
                    $"{folder} is empty, and /etc/fstab names a file system for {point} that is not mounted")
                : null;
        }

        // The disk itself may have been moved to another file system.
        return table.PlaceOf(folder)?.IsBeneath(before) == true && (empty || IsAnother(folder, uuid))
            ? Advice(wanted ?? storageId,
                $"{folder} was on its own file system, which is no longer mounted at {before.MountPoint}")
            : null;
    }

    /// <summary>
    /// As <see cref="WhyUnmounted"/>, for a disk that only an older program has used. The other disks are the only hint.
    /// </summary>
    internal string? WhyLikelyUnmounted(uint storageId, string folder, IEnumerable<string> all, uint? wanted = null)
    {
        MountTable table = mounts();
        if (!IsEmpty(folder) || NoteOf(storageId, folder) is not null || table.PlaceOf(folder) is not { } place)
            return null;
        string[] used = [.. all.Where(other => DiskQueue.Of(other).AnswerOr(false, () => !IsEmpty(other)))];
        return place.Inner != "/" && used.Length > 0 && used.All(other => IsMountedOn(place, table.PlaceOf(other)))
            ? Advice(wanted ?? storageId,
                $"{folder} is empty and has no file system of its own, unlike the other disks of this node")
            : null;

        static bool IsMountedOn(FolderPlace below, FolderPlace? other)
            => other is not null && other.MountPoint != below.MountPoint
            && other.MountPoint.StartsWith($"{below.MountPoint.TrimEnd('/')}/", StringComparison.Ordinal);
    }

    /// <summary>
    /// True if a folder is on a file system of its own, at the same place as before. Then an empty one is no bare mount point.
    /// </summary>
    internal bool IsMountedAgain(uint storageId, string folder, IEnumerable<string> others)
    {
        MountTable table = mounts();
        if (!others.Any() || Path.GetDirectoryName(nodeFolder) != Path.GetDirectoryName(folder))
            others = others.Append(nodeFolder!);
        return NoteOf(storageId, folder) is var (_, before) && before.MountPoint != "/" && table.PlaceOf(folder) == before
            && others.All(other => table.PlaceOf(other)?.MountPoint != before.MountPoint);
    }

    /// <summary>True if a folder has neither an index nor segments.</summary>
    internal bool IsEmpty(string folder) => !disk.Exists(Path.Combine(folder, SegmentStore.IndexFolder))
        && !disk.Exists(Path.Combine(folder, SegmentStore.SegmentsFolder));

    /// <summary>Notes where a disk is that the cluster has accepted.</summary>
    /// <exception cref="IOException">The note cannot be written.</exception>
    internal void Note(DiskIdentity identity, string folder)
    {
        if (nodeFolder is null || mounts().PlaceOf(folder) is not { } place)
            return;
        _noted[(identity.Number, folder)] = (identity.DiskUuid, place);
        if (ReadNote(identity.Number, folder) == (identity.DiskUuid, place))
            return;
        string note = $"{folder}\n{identity.DiskUuid}\n{place.MountPoint}\n{place.Inner}\n";
        disk.ReplaceFile(PathOf(identity.Number), Encoding.UTF8.GetBytes(note));
    }

    private static string Advice(uint storageId, string cause)
        => $"{cause}: mount the disk. If it is lost, mount an empty disk in its place. To use the directory as it is, "
            + $"run 's3d admin disk renew --id {storageId}', or start the node with --new-disk {storageId}";

    private bool IsAnother(string folder, Guid uuid)
        => IdentityFile.WhyGone(disk, folder, found => found.DiskUuid == uuid) is not null;

    private (Guid Uuid, FolderPlace Place)? NoteOf(uint storageId, string folder)
        => _noted.TryGetValue((storageId, folder), out (Guid, FolderPlace) noted) ? noted : ReadNote(storageId, folder);

    // A note about another folder says nothing about this one.
    private (Guid Uuid, FolderPlace Place)? ReadNote(uint storageId, string folder)
    {
        try
        {
            return nodeFolder is not null && disk.Exists(PathOf(storageId))
                && Encoding.UTF8.GetString(disk.ReadFile(PathOf(storageId), NoteBytesMax)).Split('\n')
                    is [var noted, var id, var mountPoint, var inner, ""]
                && noted == folder && Guid.TryParse(id, out Guid uuid)
                    ? (uuid, new FolderPlace(mountPoint, inner))
                    : null;
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }

    private string PathOf(uint storageId) => Path.Combine(nodeFolder!, $"disk-{storageId}.place");
}
