using System.Text;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Repair;

/// <summary>
/// Tells whether the directory of a replica can take a new one. The bare mount point of a drive cannot. To recognise it, the
/// node's directories on other file systems have the file <c>metadata.place</c>: the directory, its mount point and its path
/// inside the file system, one to a line, and a CRC32C.
/// </summary>
/// <param name="disk">The files.</param>
/// <param name="folder">The directory of the replica.</param>
/// <param name="others">The node's directory and those of its disks.</param>
/// <param name="mounts">Reads what is mounted now.</param>
public sealed class ReplicaDrive(IDisk disk, string folder, IEnumerable<string> others, Func<MountTable> mounts)
{
    private const string NoteName = "metadata.place";

    private FolderPlace? _noted;

    /// <summary>Why the directory is a bare mount point, and what to do; null if nothing says so.</summary>
    public string? WhyUnmounted()
    {
        // Look into the directory first, because that starts an automatic mount.
        if (disk.Exists(Path.Combine(folder, IdentityFile.Name)))
            return null;
        MountTable table = mounts();
        IEnumerable<FolderPlace?> earlier = _noted is null ? others.Select(NoteIn) : [_noted];
        string? point = table.MissingMountOf(folder)
            ?? earlier.OfType<FolderPlace>()
                .FirstOrDefault(before => table.PlaceOf(folder)?.IsBeneath(before) == true)?.MountPoint;
        return point is null
            ? null
            : $"the drive of the metadata directory {folder} is not mounted: mount it at {point}, or an empty one if it is lost";
    }

    /// <summary>The error of a synced write and a read; null if it works or is only full. It creates no directory.</summary>
    /// <param name="other">A directory on the drive to test instead.</param>
    public IOException? Probe(string? other = null)
    {
        try
        {
            string directory = other ?? folder;
            while (!disk.ExistsOrThrow(directory) && Path.GetDirectoryName(directory) is { } parent)
                directory = parent;

            // Several nodes of one machine may probe the same parent directory.
            string probe = Path.Combine(directory, $".probe-{Guid.NewGuid():N}");
            try
            {
                using IDiskFile file = disk.Open(probe, DiskOpenMode.CreateNew);
                DiskProbe.Write(file, probe, readsBack: true);
            }
            finally
            {
                disk.DeleteFile(probe);
            }

            return null;
        }
        catch (IOException error)
        {
            return DiskHealth.IsDriveFault(error) ? error : null;
        }
    }

    /// <summary>Records where a running replica is, once.</summary>
    /// <param name="keepers">Those of the other directories that are known to be mounted.</param>
    internal void Note(IEnumerable<string> keepers)
    {
        if (_noted is not null || mounts() is not { } table || (_noted = table.PlaceOf(folder)) is not { } place)
            return;
        byte[] note = ChecksummedFile.Encode(Encoding.UTF8.GetBytes($"{folder}\n{place.MountPoint}\n{place.Inner}"));
        foreach (string keeper in keepers.Where(IsOutdated))
        {
            DiskQueue.Of(keeper).AnswerOr(false, () =>
            {
                disk.ReplaceFile(Path.Combine(keeper, NoteName), note);
                return true;
            });
        }

        bool IsOutdated(string keeper) => NoteIn(keeper) is { } before
            ? before != place
            : place.MountPoint != "/" && table.PlaceOf(keeper)?.MountPoint != place.MountPoint;
    }

    private FolderPlace? NoteIn(string keeper)
        => DiskQueue.Of(keeper).AnswerOr(null, () => ChecksummedFile.TryRead(disk, Path.Combine(keeper, NoteName))) is { } note
            && Encoding.UTF8.GetString(note).Split('\n') is [var noted, var mountPoint, var inner] && noted == folder
                ? new FolderPlace(mountPoint, inner)
                : null;
}
