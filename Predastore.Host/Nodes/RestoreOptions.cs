using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Nodes;

/// <summary>The options of <c>s3d restore</c> for a node, so that its messages name a command that works as printed.</summary>
internal static class RestoreOptions
{
    public static string Of(NodeOptions node)
    {
        IEnumerable<string> target = node is { Cluster.IsAlone: true, DiskOfDb: not null }
            ? ["--server", .. node.Storages.Select(storage => Parent(Parent(storage.Folder)))]
            : ["--config", Path.GetFullPath(node.Cluster.Source), "--node", $"{node.Node}",
                "--base-path", Parent(node.NodeFolder)];
        IEnumerable<string> keys = node.MasterKeyFiles.SelectMany(file => new[] { "--encryption-key-file", file });
        return string.Join(' ', target.Concat(keys).Select(ShellText.Word));
    }

    private static string Parent(string path) => Path.GetDirectoryName(path)!;
}
