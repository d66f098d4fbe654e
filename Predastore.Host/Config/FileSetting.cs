using Predastore.Shards;
using static Predastore.Host.Config.SettingTypes;

namespace Predastore.Host.Config;

/// <summary>The flags and keys that only a node with a cluster file has, besides <see cref="NodeSetting"/>.</summary>
internal static class FileSetting
{
    public static readonly SettingGroup Cluster = new("cluster"), Tls = new("tls"), Flags = new();

    public static readonly SettingRow<string> ClusterName = new(
        Cluster, "name", Text.Then((name, _) => CanonicalText.Compose(name)))
    { Default = ClusterMap.DefaultName, Help = "The name of the cluster in logs and in the status." };

    public static readonly SettingRow<string?> PeerBind = new(Cluster, "bind", ListenHost)
    { DefaultText = "the host of its entries", Help = "The address on which a node listens for the other nodes." };

    public static readonly SettingRow<int?> ControlPort = new(Cluster, "port", Optional(Port))
    { Help = "The control port of the nodes without a [[db]] entry." };

    public static readonly SettingRow<string?>
        TlsKey = new(Tls, "key", NodeFile)
        { Flag = "--tls-key FILE", Help = "The node's private key (PEM). In a TLS path, {node} stands for the node number." },
        TlsCert = new(Tls, "cert", NodeFile) { Flag = "--tls-cert FILE", Help = "The node's certificate (PEM)." },
        TlsCa = new(Tls, "ca", NodeFile) { Flag = "--tls-ca FILE", Help = "The cluster's CA (PEM)." };

    public static readonly SettingRow<string?> ConfigFile = new(Flags, Optional(Text))
    {
        Flag = "--config -c FILE",
        Help = "The cluster file (TOML). Without it, s3d runs a built-in demo cluster of three nodes in this process.",
    };

    public static readonly SettingRow<uint?> Node = new(Flags, new("name or number", given => Id(given.Text)))
    {
        Flag = "--node NODE",
        Help = "The node to run, by name or number. Without it, this process runs all nodes of the file, which must have "
            + "loopback addresses.",
    };

    public static readonly SettingRow<string?> BasePath = new(Flags, Optional(Text))
    {
        Flag = "--base-path DIR",
        Help = "The data directory. Node N uses DIR/node-N, so the nodes of one machine can share it. Relative paths in the "
            + "cluster file are resolved against it.",
    };

    /// <summary>The flags that name the files of a node, for commands that work on a stopped one.</summary>
    public static SettingRow[] Paths => [BasePath, .. Tls.Rows, NodeSetting.MasterKeyFiles];

    /// <summary>The absolute paths of the master key files.</summary>
    /// <exception cref="StartupException">There are none. The message ends with the advice.</exception>
    public static string[] RequireKeyFiles(SettingValues given, string advice = "")
        => given.Of(NodeSetting.MasterKeyFiles) is [_, ..] files
            ? Array.ConvertAll(files, Path.GetFullPath)
            : throw new StartupException(
                $"no master key; specify --encryption-key-file FILE or set {NodeSetting.KeyFileVariable}{advice}");

    /// <summary>The directory below which a node has the relative paths of its cluster file.</summary>
    /// <exception cref="StartupException">There are such paths, and no base directory.</exception>
    public static string FolderOf(ClusterMap file, SettingValues given, uint node)
    {
        string? root = given.Of(BasePath) is { Length: > 0 } path ? path : null;
        if (root is null
            && !file.Dbs.Select(db => db.Path).Concat(file.Storages.Select(disk => disk.Path)).All(Path.IsPathRooted))
            throw new StartupException($"{file.Source} has relative paths; specify their base directory with --base-path DIR");
        return Path.Combine(Path.GetFullPath(root ?? "."), $"node-{node}");
    }
}
