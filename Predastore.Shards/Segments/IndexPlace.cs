using System.Text;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// Says where the index of a disk is, and moves it if the operator wants it elsewhere. An outdated index must never be opened,
/// because it lacks shards, and only a rebuild finds them all. So an index outside the disk's folder gets a name that is used
/// once, and the file <c>index.place</c> on the disk has its path as one line. An index in the disk's own folder goes before that
/// one, because a program that does not know the file may have made it. A copy of the disk has that file too, so
/// <c>INDEX.owner</c> names the folder that uses an index.
/// </summary>
public static class IndexPlace
{
    public const string NoteName = "index.place";

    private const string Prefix = "index-", OwnerSuffix = ".owner";
    private const int NoteBytesMax = 16 << 10;

    /// <summary>Returns the folder of the index. If the index was lost, that folder does not exist.</summary>
    /// <param name="disk">The files.</param>
    /// <param name="kv">Deletes the index that was moved.</param>
    /// <param name="folder">The folder of a disk whose store is closed.</param>
    /// <param name="wanted">The folder that is to hold the index; null for that of the disk.</param>
    /// <exception cref="IOException">The wanted folder does not exist, or a disk has failed.</exception>
    public static string Settle(IDisk disk, IOrderedKvFactory kv, string folder, string? wanted)
    {
        string inner = Path.Combine(folder, SegmentStore.IndexFolder), note = Path.Combine(folder, NoteName);
        string? noted = Read(disk, note) is { } named && !HasOtherOwner(disk, named, folder) ? named : null;
        string? now = IsIndex(inner) ? inner : noted is not null && IsIndex(noted) && !IsAbandoned(noted) ? noted : null;

        // Do not create this folder. Its file system may not be mounted, and a rebuild of the index takes hours.
        if (wanted is not null && !disk.Exists(wanted))
            throw new IOException(
                $"{wanted}, the index_path of {folder}, does not exist: mount its disk, or create the directory");
        string target = wanted is null ? inner
            : now == noted && Path.GetDirectoryName(now) == Path.TrimEndingDirectorySeparator(wanted) ? now!
            : Path.Combine(wanted, $"{Prefix}{Guid.NewGuid():N}");
        if (now is not null && now != target)
            Copy(disk, now, target);
        if (target != inner && target != noted)
            disk.ReplaceFile(note, Encoding.UTF8.GetBytes($"{target}\n"));
        if (target != inner)
        {
            NoteOwner(disk, target, folder);
            kv.Delete(inner);
        }

        if (noted is not null && noted != target)
            DeleteOld(disk, kv, noted);
        if (target == inner && disk.Exists(note))
        {
            disk.DeleteFile(note);
            disk.SyncDirectory(folder);
        }

        return target;

        bool IsIndex(string path) => disk.Exists(RocksKvFactory.MarkOf(path));

        // An index that has to leave a dead drive is rebuilt instead of copied.
        bool IsAbandoned(string path)
            => (wanted is null || Path.GetDirectoryName(path) != Path.TrimEndingDirectorySeparator(wanted))
            && !Opens(disk, RocksKvFactory.MarkOf(path));
    }

    // A damaged note counts as none, and must never name a folder to delete.
    private static string? Read(IDisk disk, string note)
    {
        try
        {
            return disk.Exists(note) && Encoding.UTF8.GetString(disk.ReadFile(note, NoteBytesMax)).Split('\n') is [var path, ""]
                && Path.IsPathRooted(path) && !path.Contains('\0', StringComparison.Ordinal) && Path.GetFileName(path) is var name
                && name.StartsWith(Prefix, StringComparison.Ordinal) && Guid.TryParseExact(name[Prefix.Length..], "N", out _)
                    ? path
                    : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    // A disk that has only moved keeps its index. If nobody can tell, a rebuild is safe.
    private static bool HasOtherOwner(IDisk disk, string index, string folder) => OwnerOf(disk, index) is { } owner
        && owner != folder && DiskQueue.Of(owner).AnswerOr(true, () => Read(disk, Path.Combine(owner, NoteName)) == index);

    private static string? OwnerOf(IDisk disk, string index)
    {
        try
        {
            return Encoding.UTF8.GetString(disk.ReadFile(index + OwnerSuffix, NoteBytesMax));
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }

    private static void NoteOwner(IDisk disk, string index, string folder)
    {
        try
        {
            if (OwnerOf(disk, index) != folder)
                disk.ReplaceFile(index + OwnerSuffix, Encoding.UTF8.GetBytes(folder));
        }
        catch (DiskFullException)
        {
            // The disk must open all the same, and the next start tries again.
        }
    }

    private static bool Opens(IDisk disk, string file)
    {
        try
        {
            disk.Open(file, DiskOpenMode.ReadOnly).Dispose();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void DeleteOld(IDisk disk, IOrderedKvFactory kv, string index)
    {
        try
        {
            kv.Delete(index);
            disk.DeleteFile(index + OwnerSuffix);
        }
        catch (IOException)
        {
            // Its disk may be broken. Nothing names this index any more.
        }
    }

    private static void Copy(IDisk disk, string from, string to)
    {
        string partial = $"{to}.copying";
        disk.DeleteDirectory(partial);
        disk.CreateDurableDirectory(partial, existing: Path.GetDirectoryName(to));
        try
        {
            foreach (string name in disk.List(from).Where(name => !Directory.Exists(Path.Combine(from, name))))
                disk.CopyFile(Path.Combine(from, name), Path.Combine(partial, name));
            disk.SyncDirectory(partial);
        }
        catch (IOException)
        {
            // The next try takes another name, so each would leave its part behind.
            disk.DeleteDirectory(partial);
            throw;
        }

        disk.DeleteDirectory(to);
        disk.Rename(partial, to);
        disk.SyncDirectory(Path.GetDirectoryName(to)!);
    }
}
