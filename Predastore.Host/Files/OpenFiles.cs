using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Requests;
using Predastore.Shards;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Host.Files;

/// <summary>
/// How many files and sockets the system lets this process open, and what its nodes need. The program raises the soft limit to the hard one
/// when it starts. A node that runs out of them fails in ways that name everything but the cause.
/// </summary>
internal static class OpenFiles
{
    // Assemblies, logs, event queues, listeners.
    private const int Runtime = 250;

    // Tables of a database: as many as it may hold open, and the fewest that it works with.
    private const int DatabaseMax = 260, DatabaseMin = 30;

    // Connections with one other node, both ways.
    private const int PeerMax = 100, PeerMin = 10;

    // Clients that are connected and idle; more come with requests.
    private const int ClientsMax = 1000, ClientsMin = 50;

    // 32 TiB. A file system that is larger, or has no limit, is not filled before the next start.
    private const int NewSegmentsMax = 8192;

    /// <summary>The limit of this process; null where the system has none or does not say.</summary>
    public static int? Limit() => ProcessLimits.Read().OpenFiles;

    /// <summary>What nodes need to serve everything that they should serve at once, and the least with which they run.</summary>
    public static (int Enough, int Least) Need(IReadOnlyList<NodePlan> nodes)
    {
        int enough = Runtime, least = Runtime;
        foreach (NodePlan node in nodes)
        {
            // A replica has its journal and its state, a disk its index.
            int databases = (node.Db is null ? 0 : 2) + node.Disks.Count, peers = node.Cluster.Nodes.Count - 1;
            enough += (databases * DatabaseMax) + node.Disks.Sum(SegmentsMax) + (peers * PeerMax) + ClientsMax;
            least += (databases * DatabaseMin) + node.Disks.Sum(Segments) + (peers * PeerMin) + ClientsMin;
        }

        return (enough, least);
    }

    /// <summary>The limits of the door of one of so many nodes: clients must not take the files that the rest of the node needs.</summary>
    public static S3Limits ForClients(IReadOnlyList<NodePlan> nodes, int? limit)
    {
        var limits = new S3Limits();
        if (limit is not { } files)
            return limits;

        // In a cluster, the shards of uploads take up to half of the files (MachineLimits.SentShards and ReceivedShards).
        int surplus = files - Need(nodes).Enough;
        int rest = (nodes[0].Cluster.Nodes.Count > 1 ? Math.Min(surplus, surplus / 2) : surplus) + (nodes.Count * ClientsMax);
        int connections = Math.Min(limits.ConnectionsMax, Math.Max(rest, files / 4) / nodes.Count);
        return limits with { ConnectionsMax = connections };
    }

    // Every segment of a disk is open.
    private static int SegmentsMax(DiskPath storage)
    {
        long bytes = DiskQueue.Of(storage.Folder)
            .AnswerOr(0, () => new FileDisk().Space(LocalPaths.NearestExisting(storage.Folder)).TotalBytes);
        var options = new SegmentStoreOptions(storage.Folder, Guid.Empty, storage.Id, Guid.Empty).SizedFor(bytes);
        int full = 1 + (int)(bytes / options.SegmentBytesMax);
        return full <= NewSegmentsMax ? full : Math.Min(full, Segments(storage) + NewSegmentsMax);
    }

    private static int Segments(DiskPath storage)
    {
        string folder = Path.Combine(storage.Folder, SegmentStore.SegmentsFolder);
        return 1 + DiskQueue.Of(storage.Folder).AnswerOr(0, () => Directory.EnumerateFiles(folder).Count());
    }

    // What is made later lies on the disk of the nearest folder that is there.
    /// <summary>Compares the two.</summary>
    /// <returns>A warning, or null where there are enough.</returns>
    /// <exception cref="StartupException">There are too few to run.</exception>
    public static string? Check(IReadOnlyList<NodePlan> nodes, int? limit)
    {
        (int enough, int least) = Need(nodes);
        if (limit is not { } files || files >= enough)
            return null;
        string raise = $"raise the limit to {enough}: 'ulimit -n {enough}' in a shell, LimitNOFILE={enough} in a systemd unit, '--ulimit nofile={enough}' for a container";
        return files < least
            ? throw new StartupException($"this process may open {files} files and sockets, and needs at least {least}; {raise}")
            : $"this process may open {files} files and sockets, which is too few under load; {raise}";
    }
}
