using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>
/// The metadata directories that a restore reads. Databases change their files when they are opened, so the directories are
/// copied first, and only the copies are opened.
/// </summary>
internal sealed class Survivors : IDisposable
{
    private const int BlockBytes = 4096;

    private readonly List<(string Folder, string Copy)> _copies = [];
    private ReplicaRemains? _best;

    private Survivors()
    {
    }

    /// <summary>The newest metadata that they hold.</summary>
    public ReplicaRemains Best => _best!;

    /// <param name="folders">Metadata folders of nodes that have stopped.</param>
    /// <param name="beside">Copies are made beside this path, with its name and an ending.</param>
    /// <exception cref="StartupException">One cannot be used, or there is nothing to recover from.</exception>
    public static Survivors Read(IReadOnlyList<string> folders, string beside)
    {
        var survivors = new Survivors();
        try
        {
            survivors.Open(folders, beside);
            survivors.RequireLoss();
            return survivors;
        }
        catch
        {
            survivors.Dispose();
            throw;
        }
    }

    /// <exception cref="IOException">A file that a restore would read cannot be opened.</exception>
    public static void RequireOpenable(string directory)
    {
        foreach (string path in NamesToRead(directory).Select(name => Path.Combine(directory, name)))
        {
            if (Directory.Exists(path))
                RequireOpenable(path);
            else
                new FileDisk().Open(path, DiskOpenMode.ReadOnly).Dispose();
        }
    }

    /// <summary>A text about the copies, with the paths that the operator has named.</summary>
    public string WithOwnPaths(string text)
        => _copies.Aggregate(text, (so, one) => so.Replace(one.Copy, one.Folder, StringComparison.Ordinal));

    public void Dispose()
    {
        _best?.Dispose();
        _copies.ForEach(one => new FileDisk().DeleteDirectory(one.Copy));
    }

    // A restore moves a replica into a subdirectory, and a mirror member beside its directory.
    private static string[] SetAsideFrom(string folder)
    {
        string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        return [.. Find(path, ""), .. Find(Path.GetDirectoryName(path), Path.GetFileName(path) + "-")];

        static string[] Find(string? parent, string name)
            => Directory.Exists(parent) ? Directory.GetDirectories(parent, $"{name}{MirrorSettings.SetAsidePrefix}*") : [];
    }

    // The history can have many GiB, and a restore does not read it.
    private static IEnumerable<string> NamesToRead(string directory) => new FileDisk().List(directory).Where(
        name => name != HistorySettings.FolderName && !name.StartsWith(MirrorSettings.SetAsidePrefix, StringComparison.Ordinal));

    private static void Copy(string from, string to)
    {
        PrivateFile.CreateFolder(to);
        foreach (string name in NamesToRead(from))
        {
            (string source, string target) = (Path.Combine(from, name), Path.Combine(to, name));
            if (Directory.Exists(source))
                Copy(source, target);
            else
                CopyFile(source, target);
        }
    }

    // A bad sector becomes zeros, which the checksums of the database then find.
    private static void CopyFile(string from, string to)
    {
        using IDiskFile source = new FileDisk().Open(from, DiskOpenMode.ReadOnly);
        using var target = new FileStream(to, FileMode.CreateNew, FileAccess.Write, FileShare.None, 1 << 20);
        byte[] block = new byte[BlockBytes];
        for (long at = 0, length = source.Length; at < length; at += BlockBytes)
        {
            try
            {
                source.Read(at, block);
            }
            catch (IOException)
            {
                Array.Clear(block);
            }

            target.Write(block, 0, (int)Math.Min(BlockBytes, length - at));
        }
    }

    private void Open(IReadOnlyList<string> folders, string beside)
    {
        try
        {
            foreach (string folder in folders)
                Add(folder, $"{beside}.reading-{_copies.Count + 1}");
            _best = ReplicaRemains.Open(new FileDisk(), new RocksKvFactory(), [.. _copies.Select(one => one.Copy)]);
        }
        catch (ArgumentException error)
        {
            throw new StartupException(error.Message, ExitCode.Usage);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new StartupException($"{string.Join(", ", folders)} cannot be used: {WithOwnPaths(error.Message)}");
        }
    }

    private void Add(string folder, string copy)
    {
        if (!ReplicaRemains.IsAt(new FileDisk(), folder) && SetAsideFrom(folder) is [_, ..] moved)
        {
            throw new StartupException(
                $"an earlier restore has moved the metadata of {folder}; use {string.Join(" or ", moved)} instead",
                ExitCode.Usage);
        }

        if (!Directory.Exists(folder))
        {
            throw new StartupException(
                $"{folder} does not exist; specify a backup, or the metadata directory of a surviving node", ExitCode.Usage);
        }

        // Else the copy would contain itself, or a data directory would be copied with all its objects.
        if (!ReplicaRemains.IsAt(new FileDisk(), folder) || LocalPaths.IsWithin(copy, folder))
        {
            throw new StartupException(
                $"{folder} cannot be used: it is neither a backup nor a metadata directory, or it contains the target");
        }

        FolderLocks.RequireFree(folder);
        new FileDisk().DeleteDirectory(copy);
        _copies.Add((folder, copy));
        try
        {
            Copy(folder, copy);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The error keeps its path, which tells a full target from a failing source.
            throw new StartupException($"{folder} cannot be used, because copying it failed: {error.Message}");
        }
    }

    // A sole voter may be restored from a sound directory too: that is how an outdated one is accepted.
    private void RequireLoss()
    {
        (int voters, IReadOnlyList<uint> here) = (Best.Members.Voters.Length, Best.SoundVoters);
        if (voters <= 1 || here.Count < Best.Members.Quorum)
            return;
        throw new StartupException(
            $"{here.Count} of {voters} voters are intact, so nothing is lost: start node "
            + $"{string.Join(" and ", here.Order())} with the usual command",
            ExitCode.Refused);
    }
}
