using System.Globalization;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// The folders of a stopped cluster of a released program in one small file: a tar of the cluster file, the master key, <c>picture.txt</c> and
/// all of <c>node-N/</c>, compressed with Brotli. In the cluster file addresses and ports are names, so that it can run anywhere.
/// </summary>
internal static class GoldenCluster
{
    /// <summary>Packs a cluster of which no node runs.</summary>
    public static void Pack(ServerHosts cluster, IReadOnlyList<string> picture, string path)
    {
        string config = File.ReadAllText(cluster.Files.ConfigFile);
        foreach ((string name, string here) in Places(cluster))
            config = config.Replace(here, name, StringComparison.Ordinal);
        File.WriteAllText(cluster.Files.ConfigFile, config);
        IEnumerable<string> files = cluster.Nodes.Select(cluster.Files.NodeFolder).SelectMany(GoldenArchive.FilesOf);
        GoldenArchive.Pack(path, cluster.Files.Path, [.. files, cluster.Files.ConfigFile, cluster.Files.KeyFile], picture);
    }

    /// <summary>Puts the folders in the place of those of a cluster that was not started.</summary>
    /// <returns>The picture that was taken of it.</returns>
    public static IReadOnlyList<string> Unpack(string path, ServerHosts cluster)
    {
        IReadOnlyList<string> picture = GoldenArchive.Unpack(path, cluster.Files.Path);
        string config = File.ReadAllText(cluster.Files.ConfigFile);
        foreach ((string name, string here) in Places(cluster))
            config = config.Replace(name, here, StringComparison.Ordinal);
        File.WriteAllText(cluster.Files.ConfigFile, config);
        return picture;
    }

    private static IEnumerable<(string Name, string Here)> Places(ServerHosts cluster) => cluster.Nodes.SelectMany(node => new[]
    {
        ($"host-of-{node}", cluster.Address(node)), ($"port = port-of-{node}\n", string.Create(CultureInfo.InvariantCulture, $"port = {cluster.Network.DataPort(node)}\n")),
    });
}
