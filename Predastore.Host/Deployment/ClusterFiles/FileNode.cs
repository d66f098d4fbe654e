using Predastore.Host.Config;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>Describes one node of a cluster file. Pure.</summary>
internal static class FileNode
{
    private static readonly InputFacts Facts = new("cluster-file") { HasListedPaths = true };

    /// <param name="file">The cluster file.</param>
    /// <param name="map">Its map, or the one of the definition.</param>
    /// <param name="node">The number of the node.</param>
    /// <param name="settings">All layers.</param>
    /// <exception cref="StartupException">A file of the node is not named, or its listeners collide.</exception>
    public static NodePlan PlanOf(ClusterFile file, ClusterMap map, uint node, SettingValues settings)
    {
        string[] keys = FileSetting.RequireKeyFiles(settings, " ('s3d keygen --out FILE' creates one for a new store)");
        string host = settings.Of(NodeSetting.Bind) ?? map.HostOf(node);

        // The file alone was checked when it was read, but a flag can still make the node reachable.
        if (ClusterFileRules.KnownCredentials(file.Auths) is { } known && !HostAddress.IsLoopback(host))
            throw new ClusterFileException(file.Source, known.Line, ClusterFileRules.KnownCredentialsProblem(host));
        string folder = FileSetting.FolderOf(file, settings, node);
        settings = settings.ForNode(node, folder);
        var tls = new TlsFiles(TlsFile(FileSetting.TlsCa), TlsFile(FileSetting.TlsCert), TlsFile(FileSetting.TlsKey));
        var ports = new ClientPorts(
            S3Port(settings.Of(NodeSetting.HttpsPort), "S3", "--port or [s3] port"),
            S3Port(settings.Of(NodeSetting.PlainPort), "plain-HTTP S3", NodeSetting.PlainPort.Name),
            S3Port(settings.Of(NodeSetting.ConsolePort), "the console", NodeSetting.ConsolePort.Name),
            Listener.At(
                MetricsAddress.Find(settings, map.HostOf(node)), "metrics", "--metrics or [metrics] port", "[metrics] bind"),
            CertificateFiles.Of(settings));
        var peers = new PeerBinding(
            file.Of(FileSetting.PeerBind), map.DbOf(node) is null ? FileSetting.ControlPort.Name : $"port of [[db]] id {node}",
            map.StoragesOf(node) is [var disk, ..] ? $"port of [[storage]] id {disk.Id}" : $"data_port of [[db]] id {node}",
            "host");
        string[] arguments =
        [
            "--config", Path.GetFullPath(file.Source), "--node", $"{node}", "--base-path", Path.GetDirectoryName(folder)!,
            "--tls-ca", tls.CaFile, "--tls-cert", tls.CertFile, "--tls-key", tls.KeyFile,
        ];
        string owner = file.Auths.First(one => one.IsAdmin).AccountId;
        var self = new LocalNode(node, folder, Facts, ports, peers)
        {
            Accounts = file.Auths,
            Buckets = [.. file.Buckets, .. NamedBucket.EntriesOf(settings, file.Region, owner)],
            MasterKeyFiles = keys,
            RecoverArguments = DirectoryArguments.Of(arguments, null, keys),
            MirrorsReplica = file.DbOf(node)?.CopiesOnDisks ?? true,
            Tls = tls,
            SharesProcess = !settings.Has(FileSetting.Node),
        };
        return new NodePlan(map, self, settings);

        Listener? S3Port(int? port, string name, string option)
            => Listener.At(port is null ? null : new(host, port.Value), name, option, "--host");

        string TlsFile(SettingRow<string?> row) => settings.Of(row) ?? throw new StartupException(
            $"no TLS {row.Key} file; specify {row.Flag} or {row.Name} ('s3d certs' creates development certificates)");
    }
}
