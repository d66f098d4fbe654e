using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Setup;

/// <summary>
/// The cluster that <c>s3d</c> runs without a cluster file: three nodes with RS(2,1) in this process. Its folder keeps the
/// cluster file with its own random credentials, the master key and the certificates, so that the data outlives the process.
/// </summary>
internal sealed class LocalCluster
{
    private readonly string _folder;
    private readonly CertificateFolder _certificates;

    private LocalCluster(string folder)
    {
        _folder = folder;
        _certificates = new CertificateFolder(Path.Combine(folder, "certs"));
    }

    public string ConfigFile => Path.Combine(_folder, "cluster.toml");

    private string KeyFile => Path.Combine(_folder, "master.key");

    /// <summary>What a command line for this cluster would say.</summary>
    public NodeFlags Flags => With(new NodeFlags());

    /// <summary>True if a folder has this cluster.</summary>
    public static bool IsIn(string folder)
        => File.Exists(Path.Combine(folder, "cluster.toml")) && Directory.Exists(Path.Combine(folder, "certs"))
            && Directory.Exists(Path.Combine(folder, "node-1"));

    /// <summary>Some flags, with the files of this cluster.</summary>
    public NodeFlags With(NodeFlags flags) => flags with
    {
        BasePath = _folder,
        TlsCa = _certificates.CaFile,
        TlsCert = _certificates.CertFile(NodeOptionsResolver.NodePlaceholder),
        TlsKey = _certificates.KeyFile(NodeOptionsResolver.NodePlaceholder),
        EncryptionKeyFiles = [KeyFile],
    };

    /// <summary><c>$XDG_DATA_HOME/predastore</c>, else <c>~/.local/share/predastore</c> (XDG Base Directory Specification).</summary>
    /// <exception cref="StartupException">Neither variable is set.</exception>
    public static string DefaultFolder(Func<string, string?> environment)
    {
        if (environment("XDG_DATA_HOME") is { Length: > 0 } data && Path.IsPathRooted(data))
            return Path.Combine(data, "predastore");
        return environment("HOME") is { Length: > 0 } home
            ? Path.Combine(home, ".local", "share", "predastore")
            : throw new StartupException("neither XDG_DATA_HOME nor HOME is set; name a folder for the data with --base-path DIR");
    }

    /// <summary>Makes what the folder lacks and keeps the rest.</summary>
    /// <exception cref="StartupException">The folder cannot be used.</exception>
    public static LocalCluster Prepare(string folder, TimeProvider time)
    {
        var cluster = new LocalCluster(Path.GetFullPath(folder));
        PrivateFile.CreateFolder(cluster._folder);
        if (!File.Exists(cluster.ConfigFile))
        {
            // Data without its key is lost. Do not hide that by starting with a new cluster.
            if (Directory.EnumerateDirectories(cluster._folder, "node-*").Any())
                throw new StartupException($"{cluster.ConfigFile} is missing, but {cluster._folder} has data; put the file back, or move the directory aside to start a new store");
            PrivateFile.WriteNew(cluster.ConfigFile, Encoding.UTF8.GetBytes(FileText()));
        }
        if (!File.Exists(cluster.KeyFile))
        {
            if (Directory.EnumerateDirectories(cluster._folder, "node-*").Any())
                throw new StartupException($"{cluster.KeyFile} is missing, and only this key can open the data in {cluster._folder}; put the key back, or move the directory aside to start a new store");
            MasterKeyFile.Create(cluster.KeyFile);
        }
        cluster._certificates.Fill(ClusterFile.Load(cluster.ConfigFile), time);
        return cluster;
    }

    /// <summary>Says where the cluster is and what to type.</summary>
    public void PrintGuide(TextWriter output, IReadOnlyList<NodeOptions> nodes)
    {
        Guide.Write(
            output, nodes[0].Cluster, ConfigFile, _certificates.CaFile, _folder,
            nodes.Select(node => node.Metrics.Listen).OfType<HostPort>().Select(MetricsAddress.PageOf));
        output.WriteLine("Press Ctrl-C to stop the cluster. It keeps its data.");
    }

    private static string FileText() => ClusterText.Of(
        new ClusterPlan
        {
            // These are not the addresses of config/*.toml, so that it can run beside a cluster of scripts/start.sh.
            Hosts = ["127.11.11.1", "127.11.11.2", "127.11.11.3"],
            Layout = ClusterLayout.For(hosts: 3, disksPerHost: 1),
            Name = "local",
            Region = "ap-southeast-2",
            AccountId = "123456789012",
        },
        "# s3d has made this file with random credentials. Everybody who can read it can use the cluster.");
}
