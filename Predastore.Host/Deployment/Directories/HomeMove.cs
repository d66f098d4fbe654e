using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// Moves the node directory of a stopped node to another home. It may hold the only replica, and a replica that exists twice
/// would forget votes and writes. So one complete copy always exists, and at most one has the name <c>node-N</c>:
/// <code>
/// 1. copy    FROM/node-N  to  TO/node-N.incoming-ID, and sync it
/// 2. rename  FROM/node-N  to  FROM/node-N.moved-ID    from now on, a start finishes the move
/// 3. rename  TO/node-N.incoming-ID  to  TO/node-N
/// 4. rename  FROM/node-N.moved-ID  to  FROM/node-N.deleted-ID, and delete it
/// </code>
/// </summary>
internal sealed class HomeMove(IDisk disk, uint node)
{
    private const string Incoming = ".incoming-", Moved = ".moved-", Deleted = ".deleted-";

    /// <summary>Returns why the copy has failed. The node directory is then unchanged.</summary>
    /// <exception cref="IOException">A later step has failed, and the next start repeats it.</exception>
    public string? Run(string from, string to)
    {
        string id = $"{Guid.NewGuid():N}", incoming = NodeIn(to) + Incoming + id;
        try
        {
            Copy(NodeIn(from), incoming);
            disk.ReplaceFile(MarkOf(incoming, id), []);
        }
        catch (IOException error)
        {
            StoreFiles.Try(() => disk.DeleteDirectory(incoming));
            return error.Message;
        }

        Rename(NodeIn(from), NodeIn(from) + Moved + id);
        Resume([from, to]);
        return null;
    }

    /// <summary>Finishes a move that has passed step 2, and deletes the rest. Returns false if there was nothing to do.</summary>
    /// <exception cref="StartupException">The target of such a move is not among the directories.</exception>
    public bool Resume(IReadOnlyList<string> directories)
    {
        (string Home, string Id)[] moves = Find(Moved);
        foreach ((string from, string id) in moves)
        {
            if (directories.FirstOrDefault(one => disk.Exists(NodeIn(one) + Incoming + id)) is { } to)
                Install(NodeIn(to) + Incoming + id, NodeIn(to), id);
            else if (!directories.Any(one => disk.Exists(MarkOf(NodeIn(one), id))))
                throw new StartupException("a move of the metadata was interrupted; start with the same directories and "
                    + $"--metadata-dir as then. If its target is lost, rename {NodeIn(from) + Moved + id} to {NodeIn(from)}");
            Rename(NodeIn(from) + Moved + id, NodeIn(from) + Deleted + id);
        }

        // While the source is missing, a copy may be the last one.
        foreach (string kind in directories.Any(one => disk.Exists(NodeIn(one))) ? (string[])[Incoming, Deleted] : [])
        {
            foreach ((string home, string id) in Find(kind))
                StoreFiles.Try(() => disk.DeleteDirectory(NodeIn(home) + kind + id));
        }

        return moves.Length > 0;

        (string Home, string Id)[] Find(string kind) =>
        [
            .. directories.Where(one => disk.Exists(StorePaths.OwnOf(one))).SelectMany(one => disk
                .List(StorePaths.OwnOf(one)).Select(name => name.Split(kind))
                .Where(parts => parts.Length == 2 && parts[0] == StorePaths.NodeName(node))
                .Select(parts => (one, parts[1]))),
        ];
    }

    // Tells the target of a move from an older node directory.
    private static string MarkOf(string nodeDirectory, string id) => Path.Combine(nodeDirectory, Moved + id);

    private string NodeIn(string home) => StorePaths.NodeOf(home, node);

    private void Install(string incoming, string target, string id)
    {
        if (disk.Exists(target))
            Rename(target, $"{target}.{MirrorSettings.SetAsidePrefix}{id}");
        Rename(incoming, target);
    }

    private void Rename(string from, string to)
    {
        disk.Rename(from, to);
        disk.SyncDirectory(Path.GetDirectoryName(to)!);
    }

    private void Copy(string from, string to)
    {
        disk.CreateDurableDirectory(to);
        foreach (string name in disk.List(from))
        {
            if (Directory.Exists(Path.Combine(from, name)))
                Copy(Path.Combine(from, name), Path.Combine(to, name));
            else
                disk.CopyFile(Path.Combine(from, name), Path.Combine(to, name));
        }

        disk.SyncDirectory(to);
    }
}
