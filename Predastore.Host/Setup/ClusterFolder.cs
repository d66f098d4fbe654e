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

    private HostFolders Hosts => new(this, _certificates);

    /// <summary>The folder of a host. An IPv6 address has colons, and <c>scp</c> takes what is before one for a host.</summary>
    public string HostFolder(string host) => Path.Combine(folder, "hosts", host.Replace(':', '-'));

    /// <summary>The files of the master key that exist: the folder's own, and those for the hosts.</summary>
    public IEnumerable<string> KeyFiles() => HostFiles(Path.GetFileName(KeyFile)).Prepend(KeyFile).Where(File.Exists);

    /// <summary>The files with a name in the folders of all hosts.</summary>
    public IEnumerable<string> HostFiles(string name)
    {
        string hosts = Path.Combine(folder, "hosts");
        return (Directory.Exists(hosts) ? Directory.GetDirectories(hosts, "*", new EnumerationOptions()) : [])
            .Order(StringComparer.Ordinal).Select(host => Path.Combine(host, name)).Where(File.Exists);
    }

    /// <exception cref="StartupException">Something is there already.</exception>
    public void RequireEmpty()
    {
        if (File.Exists(folder) || (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any()))
            throw new StartupException($"{folder} exists and is not empty, and s3d setup overwrites nothing; name another folder with --out, or remove this one");
    }

    /// <summary>Makes everything, or leaves nothing behind.</summary>
    /// <exception cref="StartupException">The plan or the folder cannot be used.</exception>
    /// <returns>The cluster file of the plan alone, and the one that was written.</returns>
    public (ClusterFile Planned, ClusterFile Made) Make(ClusterPlan plan, ClusterGrowth growth, TimeProvider time)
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
        ClusterFile planned = Parse(text);
        ClusterFile file = Parse(text = growth.Apply(text, planned));
        bool existed = Directory.Exists(folder);
        try
        {
            PrivateFile.CreateFolder(folder);
            _certificates.Fill(file, time);
            if (plan.Server is { } server)
                PrivateFile.WriteNew(KeyFile, server.MasterKeys);
            else
                MasterKeyFile.Create(KeyFile);
            Write(ClientFile, ClientText(file));
            MonitoringFolder.Make(MonitoringPath, file);
            Hosts.Refresh(file, text);
            Write(ConfigFile, text);
            return (planned, file);
        }
        catch
        {
            Clear(existed);
            throw;
        }
    }

    /// <summary>Adds hosts, makes the certificates that are missing or end soon, and refreshes the folders of all hosts.</summary>
    /// <exception cref="StartupException">The hosts or the folder cannot be used. Nothing was changed.</exception>
    public GrowthSteps Grow(ClusterGrowth growth, TimeProvider time)
    {
        string old = ClusterFile.ReadText(ConfigFile);
        ClusterFile before = ClusterFile.Parse(old, ConfigFile);
        string text = (growth with { Earlier = Hosts.ClusterFiles() }).Apply(old, before);
        ClusterFile file = Parse(text);
        Hosts.RequireRefreshable(file);
        _certificates.Fill(file, time);
        // Before the copies, or their new numbers would count as used after a crash.
        if (text != old)
            PrivateFile.Replace(ConfigFile, Encoding.UTF8.GetBytes(text));
        MonitoringFolder.Refresh(MonitoringPath, file);
        return new GrowthSteps(before, file, Hosts.Refresh(file, text));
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

    private string ClientText(ClusterFile file) =>
        $"""
        export AWS_ENDPOINT_URL={StatusTarget.EndpointOf(file, file.Nodes[0]).GetLeftPart(UriPartial.Authority)}
        export AWS_CA_BUNDLE={Quote(Path.GetFullPath(_certificates.CaFile))}
        export AWS_DEFAULT_REGION={file.Region}
        export AWS_ACCESS_KEY_ID={Word(file.Auths[0].AccessKeyId)}
        export AWS_SECRET_ACCESS_KEY={Word(file.Auths[0].SecretAccessKey)}

        """;

    private static string Word(string text) => text.All(char.IsAsciiLetterOrDigit) ? text : Quote(text);

    private static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";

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
