using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// The layout of the directories of <c>s3d server</c>. The home is a data directory, or a metadata directory without a disk.
/// <code>
/// DIR/_predastore/disk             the shards of this disk; its identity has the disk ID
/// DIR/_predastore/node-N/db        the metadata; in the home only
/// DIR/_predastore/node-N/figures   the history of figures; in the home only
/// DIR/_predastore/disk/metadata    a copy of it, or the stamp that names the copies; in all other directories
/// DIR/_predastore/indexes          the shard indexes; in the directory of --index-dir only
/// DIR/_predastore/store            the StoreNote
/// DIR/_predastore/master.key       unless it is kept elsewhere
/// DIR/_predastore/root.key         unless variables give the key
/// DIR/_predastore/*.spare          checksummed copies of these three
/// DIR/_predastore/*.locked         the keys and their spares instead, if they are encrypted; see KeyFiles
/// DIR/_predastore/key.share        then, the ShareFile of this drive
/// DIR/_predastore/last-start.toml  see LastStart; in the home only
/// DIR/_predastore/enrollment       a random ID, until the host is admitted
/// DIR/_predastore/member           the MemberState
/// DIR/_predastore/cluster.toml     the same as a cluster file, for backups and restores
/// </code>
/// </summary>
internal static class StorePaths
{
    public const string DbName = "db", DiskName = "disk";

    /// <summary>Marks the directories of a cluster member, and from feature level 5 those of a single server.</summary>
    public const string MemberFileName = "member";

    public static string OwnOf(string directory) => Path.Combine(directory, LocalPaths.StoreFolder);

    public static string DiskOf(string directory) => Path.Combine(OwnOf(directory), DiskName);

    public static string NodeOf(string directory, uint node) => Path.Combine(OwnOf(directory), NodeName(node));

    public static string NodeName(uint node) => $"node-{node}";

    public static string DbOf(string directory, uint node) => Path.Combine(NodeOf(directory, node), DbName);

    public static string IndexesOf(string directory) => Path.Combine(OwnOf(directory), "indexes");

    public static string ClusterFileOf(string directory) => Path.Combine(OwnOf(directory), "cluster.toml");

    public static string MemberFileOf(string directory) => Path.Combine(OwnOf(directory), MemberFileName);
}
