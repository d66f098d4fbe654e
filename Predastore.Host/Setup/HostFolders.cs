using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Setup;

/// <summary>The folders below <c>hosts</c> of a <see cref="ClusterFolder"/>: copies of what each host needs.</summary>
internal sealed class HostFolders(ClusterFolder cluster, CertificateFolder certificates)
{
    private const string ConfigName = "cluster.toml", NodeName = "node.env";

    /// <summary>The cluster files that the folders have, also those of hosts that have left.</summary>
    public IReadOnlyList<ClusterFile> ClusterFiles()
    {
        List<ClusterFile> files = [];
        foreach (string path in cluster.HostFiles(ConfigName))
        {
            try
            {
                files.Add(ClusterFile.Load(path));
            }
            catch (ClusterFileException)
            {
                // It is only a copy.
            }
        }

        return files;
    }

    /// <summary>Refuses to go on if a refresh would fail, or would overwrite the only copy of a key.</summary>
    /// <exception cref="StartupException">It would.</exception>
    public void RequireRefreshable(ClusterFile file)
    {
        if (file.Nodes.GroupBy(file.HostOf).FirstOrDefault(same => same.Count() > 1) is { } shared)
            throw new StartupException(
                $"host {shared.Key} has several nodes, and its directory can hold only one; copy its files by hand");
        NodeFiles.CheckMasterKeys([cluster.KeyFile]);
        foreach (string copy in cluster.HostFiles(Path.GetFileName(cluster.KeyFile)))
        {
            if (File.GetLastWriteTimeUtc(copy) > File.GetLastWriteTimeUtc(cluster.KeyFile)
                && KeysIn(copy).Except(KeysIn(cluster.KeyFile)).Any())
            {
                throw new StartupException(
                    $"{copy} has a newer master key than {cluster.KeyFile}; "
                        + "copy it over that file, or move it aside if it is wrong");
            }
        }

        static IEnumerable<string> KeysIn(string path)
            => File.ReadAllBytes(path).Chunk(MasterKey.SizeBytes).Select(Convert.ToHexString);
    }

    /// <summary>Gives the folder of each host the cluster file, the CA, its certificate and the master key.</summary>
    /// <returns>The nodes whose folders have changed.</returns>
    public IReadOnlyList<uint> Refresh(ClusterFile file, string text) => [.. file.Nodes.Where(node => Refresh(file, node, text))];

    private bool Refresh(ClusterFile file, uint node, string text)
    {
        string target = cluster.HostFolder(file.HostOf(node)), nodeFile = Path.Combine(target, NodeName);
        PrivateFile.CreateFolder(Path.GetDirectoryName(target)!);
        PrivateFile.CreateFolder(target);
        string[] sources =
            [certificates.CaFile, certificates.CertFile($"{node}"), certificates.KeyFile($"{node}"), cluster.KeyFile];
        List<(string Name, byte[] Bytes)> wanted = [.. sources.Select(path => (Path.GetFileName(path), File.ReadAllBytes(path)))];
        // The operator may have added flags to this file.
        string[] lines = File.Exists(nodeFile) ? File.ReadAllLines(nodeFile) : [$"# Which node of {ConfigName} this host runs."];
        if (!lines.Contains($"NODE={node}"))
        {
            IEnumerable<string> kept = lines.Where(line => !line.StartsWith("NODE=", StringComparison.Ordinal));
            wanted.Add((NodeName, Encoding.UTF8.GetBytes(string.Join('\n', [.. kept, $"NODE={node}", ""]))));
        }

        wanted.Add((ConfigName, Encoding.UTF8.GetBytes(text)));
        wanted.RemoveAll(one => Path.Combine(target, one.Name) is var path
            && File.Exists(path) && File.ReadAllBytes(path).AsSpan().SequenceEqual(one.Bytes));
        foreach ((string name, byte[] bytes) in wanted)
            PrivateFile.Replace(Path.Combine(target, name), bytes);
        return wanted.Count > 0;
    }
}
