using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>The parts of a copy beside its databases.</summary>
internal static class MirrorFiles
{
    public const string Journal = "journal", State = "state";

    // The process holds this file open.
    private const string LockName = "lock";
    private const string MountPointEntry = "lost+found";
    private const int FileBytesMax = 1 << 20;

    /// <summary>The files at the top of a replica's folder that all copies share.</summary>
    public static IEnumerable<string> Small(IDisk disk, MirrorPlace place)
        => Entries(disk, place).Where(name => !Directory.Exists(place[name]));

    /// <summary>The folders of a copy that only the primary keeps current.</summary>
    public static IEnumerable<string> Caches(IDisk disk, MirrorPlace place)
        => Entries(disk, place).Where(name => name is not (Journal or State) && Directory.Exists(place[name]));

    /// <summary>The snapshots that a place was sending as the primary. They keep replaced tables on its disk.</summary>
    public static IEnumerable<string> SentSnapshots(IDisk disk, MirrorPlace place)
        => from name in disk.Exists(place[State]) ? disk.List(place[State]) : []
           where name.StartsWith(ReplicaFolder.OutgoingPrefix, StringComparison.Ordinal)
           select Path.Combine(State, name);

    /// <summary>Gives a place a file of another, unless it has the same.</summary>
    public static void Copy(IDisk disk, string name, MirrorPlace from, MirrorPlace to)
    {
        byte[] bytes = disk.ReadFile(from[name], FileBytesMax);
        if (!disk.Exists(to[name]) || !disk.ReadFile(to[name], FileBytesMax).AsSpan().SequenceEqual(bytes))
            disk.ReplaceFile(to[name], bytes);
    }

    /// <summary>Deletes the copy of a place that is no member. Its stamp stays.</summary>
    /// <param name="disk">Has the place.</param>
    /// <param name="place">The place.</param>
    /// <param name="keptState">A folder of the state whose tables may still be of use, or null.</param>
    public static void Clear(IDisk disk, MirrorPlace place, string? keptState)
    {
        IEnumerable<string> names = Entries(disk, place);
        if (keptState is not null && disk.Exists(place[State]))
        {
            names = names.Where(name => name != State)
                .Concat(disk.List(place[State]).Select(name => Path.Combine(State, name)).Where(name => name != keptState));
        }

        foreach (string path in names.Select(name => place[name]))
        {
            if (Directory.Exists(path))
                disk.DeleteDirectory(path);
            else
                disk.DeleteFile(path);
        }
    }

    /// <summary>The files and folders that make up the copy.</summary>
    public static IEnumerable<string> Entries(IDisk disk, MirrorPlace place) => Entries(disk, place.Folder);

    /// <inheritdoc cref="Entries(IDisk, MirrorPlace)"/>
    public static IEnumerable<string> Entries(IDisk disk, string folder) => disk.List(folder)
        .Where(name => name is not (LockName or Quarantine.DirectoryName or MountPointEntry)
            && !name.StartsWith(MirrorSettings.SetAsidePrefix, StringComparison.Ordinal)
            && !name.StartsWith(MirrorStamp.FileName, StringComparison.Ordinal));
}
