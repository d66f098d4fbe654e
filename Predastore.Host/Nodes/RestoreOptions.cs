using Predastore.Host.Config;

namespace Predastore.Host.Nodes;

/// <summary>The options of <c>s3d recover</c> for a node, so that its messages name a command that works as printed.</summary>
internal static class RestoreOptions
{
    public static string Of(NodeOptions node)
        => node.Cluster.IsFromFile ? DirectoryArguments.Of(OfFile(node), null, node.MasterKeyFiles) : OfServer(node);

    private static string[] OfFile(NodeOptions node) =>
    [
        "--config", Path.GetFullPath(node.Cluster.Source), "--node", $"{node.Node}", "--base-path", Parent(node.NodeFolder),
        "--tls-ca", node.Tls!.CaFile, "--tls-cert", node.Tls.CertFile, "--tls-key", node.Tls.KeyFile,
    ];

    private static string OfServer(NodeOptions node)
    {
        string[] directories = [.. node.Storages.Select(storage => Parent(Parent(storage.Entry.Path)))];
        string home = Parent(Parent(node.NodeFolder));
        IEnumerable<string> keys = node.MasterKeyFiles.Where(file => Parent(file) != Parent(node.NodeFolder));
        return DirectoryArguments.Of(directories, directories.Contains(home) ? null : home, keys);
    }

    private static string Parent(string path) => Path.GetDirectoryName(path)!;
}
