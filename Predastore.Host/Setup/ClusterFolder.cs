using System.Text;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Setup;

/// <summary>
/// The folder that <c>s3d setup</c> makes: cluster file, CA, certificates and master key of the whole cluster, and below <c>hosts</c> a folder
/// for each host with only what that host needs. The cluster file names its certificates, so it works in either place.
/// </summary>
internal sealed class ClusterFolder(string folder)
{
    private readonly CertificateFolder _certificates = new(folder);

    public string ConfigFile => Path.Combine(folder, "cluster.toml");

    public string KeyFile => Path.Combine(folder, "master.key");

    /// <summary>Sets the variables that S3 programs read, for a shell.</summary>
    public string ClientFile => Path.Combine(folder, "client.env");

    /// <summary>Files for Prometheus and Grafana.</summary>
    public string MonitoringPath => Path.Combine(folder, "monitoring");

    /// <summary>True if the folder has a whole cluster: its cluster file is written last.</summary>
    public bool IsWhole => File.Exists(ConfigFile);

    /// <summary>The folder of a host. An IPv6 address has colons, and <c>scp</c> takes what is before one for a host.</summary>
    public string HostFolder(string host) => Path.Combine(folder, "hosts", host.Replace(':', '-'));

    /// <summary>The files of the master key that exist: the folder's own, and those for the hosts.</summary>
    public IEnumerable<string> KeyFiles()
    {
        string hosts = Path.Combine(folder, "hosts");
        return (Directory.Exists(hosts) ? Directory.GetDirectories(hosts, "*", new EnumerationOptions()) : [])
            .Order(StringComparer.Ordinal).Select(host => Path.Combine(host, Path.GetFileName(KeyFile)))
            .Prepend(KeyFile).Where(File.Exists);
    }

    /// <exception cref="StartupException">Something is there already.</exception>
    public void RequireEmpty()
    {
        if (File.Exists(folder) || (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any()))
            throw new StartupException($"{folder} exists and is not empty, and s3d setup overwrites nothing; name another folder with --out, or remove this one");
    }

    /// <summary>Makes everything, or leaves nothing behind.</summary>
    /// <exception cref="StartupException">The plan or the folder cannot be used.</exception>
    public ClusterFile Make(ClusterPlan plan, TimeProvider time)
    {
        RequireEmpty();
        string text = ClusterText.Of(
            plan,
            "# s3d setup has made this file. All hosts have the same. It holds a secret key.",
            $"""

            [tls]
            ca = "ca.pem"
            cert = "node-{NodeOptionsResolver.NodePlaceholder}.pem"
            key = "node-{NodeOptionsResolver.NodePlaceholder}-key.pem"

            """);
        ClusterFile file = Parse(text);
        bool existed = Directory.Exists(folder);
        try
        {
            PrivateFile.CreateFolder(folder);
            _certificates.Fill(file, time);
            MasterKeyFile.Create(KeyFile);
            Write(ClientFile, ClientText(file));
            MonitoringFolder.Make(MonitoringPath, file);
            for (int i = 0; i < plan.Hosts.Count; i++)
                FillHost(plan.Hosts[i], $"{i + 1}", text);
            Write(ConfigFile, text);
            return file;
        }
        catch
        {
            Clear(existed);
            throw;
        }
    }

    private ClusterFile Parse(string text)
    {
        try
        {
            return ClusterFile.Parse(text, ConfigFile);
        }
        catch (ClusterFileException e)
        {
            // Nobody has seen the file, so its lines say nothing.
            throw new StartupException(e.Message[$"{e.File}:{e.Line}: ".Length..], ExitCode.Usage);
        }
    }

    private void FillHost(string host, string node, string text)
    {
        string target = HostFolder(host);
        PrivateFile.CreateFolder(Path.GetDirectoryName(target)!);
        PrivateFile.CreateFolder(target);
        foreach (string file in new[] { _certificates.CaFile, _certificates.CertFile(node), _certificates.KeyFile(node), KeyFile })
            PrivateFile.WriteNew(Path.Combine(target, Path.GetFileName(file)), File.ReadAllBytes(file));
        Write(Path.Combine(target, "node.env"), $"# Which node of cluster.toml this host runs.\nNODE={node}\n");
        Write(Path.Combine(target, "cluster.toml"), text);
    }

    private string ClientText(ClusterFile file) =>
        $"""
        export AWS_ENDPOINT_URL={StatusTarget.EndpointOf(file, file.Nodes[0]).GetLeftPart(UriPartial.Authority)}
        export AWS_CA_BUNDLE='{Path.GetFullPath(_certificates.CaFile).Replace("'", "'\\''", StringComparison.Ordinal)}'
        export AWS_DEFAULT_REGION={file.Region}
        export AWS_ACCESS_KEY_ID={file.Auths[0].AccessKeyId}
        export AWS_SECRET_ACCESS_KEY={file.Auths[0].SecretAccessKey}

        """;

    private static void Write(string path, string text) => PrivateFile.WriteNew(path, Encoding.UTF8.GetBytes(text));

    // The folder was empty, so all that is in it now was made here.
    private void Clear(bool existed)
    {
        if (!Directory.Exists(folder))
            return;
        foreach (string made in Directory.EnumerateFileSystemEntries(folder))
        {
            if (Directory.Exists(made))
                Directory.Delete(made, recursive: true);
            else
                File.Delete(made);
        }

        if (!existed)
            Directory.Delete(folder);
    }
}
