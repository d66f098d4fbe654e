using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Nodes;

/// <summary>The options of <c>s3d recover</c> for a node, so that its messages name a command that works as printed.</summary>
internal static class RestoreOptions
{
    public static string Of(NodeOptions node)
    {
        bool hasFile = node.Cluster.IsFromFile;
        IEnumerable<string> keys = node.MasterKeyFiles.Where(file => hasFile || Parent(file) != Parent(node.NodeFolder))
            .SelectMany(file => new[] { "--encryption-key-file", file });
        return string.Join(' ', (hasFile ? OfFile(node) : OfServer(node)).Concat(keys).Select(ShellText.Word));
    }

    private static string[] OfFile(NodeOptions node) =>
    [
        "--config", Path.GetFullPath(node.Cluster.Source), "--node", $"{node.Node}", "--base-path", Parent(node.NodeFolder),
        "--tls-ca", node.Tls!.CaFile, "--tls-cert", node.Tls.CertFile, "--tls-key", node.Tls.KeyFile,
    ];

    private static string[] OfServer(NodeOptions node)
    {
        string[] directories = [.. node.Storages.Select(storage => Parent(Parent(storage.Entry.Path)))];
        string home = Parent(Parent(node.NodeFolder));
        return directories.Contains(home) ? directories : [.. directories, "--metadata-dir", home];
    }

    private static string Parent(string path) => Path.GetDirectoryName(path)!;
}
