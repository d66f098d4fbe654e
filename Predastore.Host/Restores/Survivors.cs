using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Actors.Raft.History;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>
/// What is left of a metadata group whose majority is lost. Databases change their files when they are opened, so the folders are copied first, and
/// only the copies are opened.
/// </summary>
internal sealed class Survivors : IDisposable
{
    private readonly List<string> _copies = [];
    private readonly List<ReplicaRemains> _replicas = [];

    private Survivors()
    {
    }

    /// <summary>The replica that knows most.</summary>
    public ReplicaRemains Best => _replicas.OrderByDescending(replica => replica.Last.Term).ThenByDescending(replica => replica.Last.Index).First();

    /// <param name="folders">Metadata folders of nodes that have stopped.</param>
    /// <param name="beside">Copies are made beside this path, with its name and an ending.</param>
    /// <exception cref="StartupException">One cannot be used, or there is nothing to recover from.</exception>
    public static Survivors Read(IReadOnlyList<string> folders, string beside)
    {
        var survivors = new Survivors();
        try
        {
            foreach (string folder in folders)
                survivors.Add(folder, $"{beside}.reading-{survivors._copies.Count + 1}");
            survivors.RequireLoss();
            return survivors;
        }
        catch
        {
            survivors.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _replicas.ForEach(replica => replica.Dispose());
        foreach (string copy in _copies.Where(Directory.Exists))
            Directory.Delete(copy, recursive: true);
    }

    private void Add(string folder, string copy)
    {
        if (!Directory.Exists(folder))
            throw new StartupException($"{folder} does not exist; name a backup, or the metadata folder of a node that is left", ExitCode.Usage);
        FolderLocks.RequireFree(folder);
        _copies.Add(copy);
        try
        {
            Copy(folder, copy);
            _replicas.Add(ReplicaRemains.Open(new FileDisk(), new RocksKvFactory(), copy));
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new StartupException($"{folder} cannot be used: {error.Message.Replace(copy, folder, StringComparison.Ordinal)}");
        }
    }

    private void RequireLoss()
    {
        if (_replicas.DistinctBy(replica => replica.ClusterId).Count() > 1)
            throw new StartupException("the folders belong to different clusters; name those of one cluster", ExitCode.Usage);
        Membership members = Best.Members;
        uint[] here = [.. _replicas.Where(replica => members.IsVoter(replica.Id)).Select(replica => replica.Id.Node).Distinct().Order()];
        if (here.Length >= members.Quorum)
        {
            throw new StartupException($"{here.Length} of {members.Voters.Length} voters are here, so nothing is lost: start node {string.Join(" and ", here)}, "
                + "and then replace the others with 's3d admin replica replace'", ExitCode.Refused);
        }
    }

    private static void Copy(string from, string to)
    {
        if (Directory.Exists(to))
            Directory.Delete(to, recursive: true);
        Files.PrivateFile.CreateFolder(to);
        string history = Path.Combine(from, HistorySettings.FolderName) + Path.DirectorySeparatorChar;
        foreach (string folder in Directory.EnumerateDirectories(from, "*", SearchOption.AllDirectories))
            Directory.CreateDirectory(Path.Combine(to, Path.GetRelativePath(from, folder)));
        foreach (string file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            // The history can have many GiB, and a restore does not read it.
            if (!file.StartsWith(history, StringComparison.Ordinal))
                File.Copy(file, Path.Combine(to, Path.GetRelativePath(from, file)));
        }
    }
}
