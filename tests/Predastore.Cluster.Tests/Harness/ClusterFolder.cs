using Predastore.Host.Config;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>The files and command lines of a <see cref="ClusterShape"/>. The data of a node is below <c>node-N/</c>.</summary>
public sealed class ClusterFolder(ServerHosts hosts)
{
    /// <summary>The root key of every shape.</summary>
    public const string AccessKeyId = "AKIAIOSFODNN7EXAMPLE", SecretAccessKey = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

    public const string Region = "ap-southeast-2";

    public const int S3Port = 8443, ControlPort = 6660;

    private readonly ClusterShape _shape = hosts.Shape;

    public string Path { get; } = hosts.PathOf("");

    /// <summary>The cluster file, or the settings with which a cluster forms.</summary>
    public string ConfigFile => this["cluster.toml"];

    public string CaFile => this["certs/ca.pem"];

    /// <summary>The master key of node 1.</summary>
    public string KeyFile => _shape.HasFile || _shape.HasKeyFile ? this["master.key"] : $"{Home(1)}/master.key";

    public string this[string name] => hosts.PathOf(name);

    /// <summary>The file that says whose a data path is.</summary>
    public static string Identity(string folder) => System.IO.Path.Combine(folder, IdentityFile.Name);

    /// <summary>Everything of one node.</summary>
    public string NodeFolder(int node) => this[$"node-{node}"];

    /// <summary>The metadata replica of a node, unless it has moved.</summary>
    public string DbFolder(int node) => _shape.HasFile ? $"{NodeFolder(node)}/db" : $"{Home(node)}/node-{node}/db";

    /// <summary>Where an operator would mount the drive of a disk.</summary>
    public string Drive(int disk) => NodeFolder(_shape.NodeOf(disk))
        + (_shape.HasFile ? $"/storage-{disk}" : _shape.DisksPerNode > 1 ? $"/d{disk}" : "");

    /// <summary>The shards of a disk.</summary>
    public string StorageFolder(int disk) => _shape.HasFile ? Drive(disk) : $"{Drive(disk)}/_predastore/disk";

    public IEnumerable<string> DrivesOf(int node) => _shape.Disks.Where(disk => _shape.NodeOf(disk) == node).Select(Drive);

    /// <summary>A cluster file that only this node reads, from its next start on, if it exists.</summary>
    public string OwnConfigFile(int node) => this[$"cluster-{node}.toml"];

    /// <summary>The usual command line of a node.</summary>
    public string[] NodeArgs(int node) =>
    [
        .. _shape.HasFile ? FileArgs(node) : ServerArgs(node),
        "--tls-cert", this[$"certs/node-{node}.pem"], "--tls-key", this[$"certs/node-{node}-key.pem"],
        .. _shape.HasFile || _shape.HasKeyFile ? ["--encryption-key-file", KeyFile] : (string[])[], "--log-level", _shape.LogLevel,
    ];

    public Dictionary<string, string> VariablesOf(int node)
    {
        Dictionary<string, string> all = _shape.HasFile ? [] : new(hosts.Variables);
        if (_shape.Hocon.Length > 0)
            all["S3D_HOCON"] = this["node.conf"];
        if (_shape.HasMetrics)
            all["S3D_METRICS"] = $"{hosts.Address(node)}:{NodeSetting.MetricsPort.Default}";
        foreach ((string name, string value) in _shape.Environment.Concat(_shape.NodeEnvironment?.Invoke(this, node) ?? all.Take(0)))
            all[name] = value;
        return all;
    }

    /// <summary>The key that a single server has generated.</summary>
    internal RootKey ReadRootKey() => RootKey.Find(File.ReadLines($"{Home(1)}/root.key")
        .Select(line => line.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]).GetValueOrDefault)!;

    internal async Task FillAsync()
    {
        Directory.CreateDirectory(this["certs"]);
        File.WriteAllText(this["node.conf"], _shape.Hocon);
        foreach (int node in hosts.Nodes.Where(_ => _shape.NodeDiskBytes > 0))
            hosts.Keep(SmallDisk.Mount(NodeFolder(node), _shape.NodeDiskBytes));
        if (_shape.HasFile)
            await WriteClusterFileAsync();
        else
            WriteServerFiles();
        if (_shape.HasFile || _shape.HasKeyFile)
            await MakeAsync("keygen", "--out", KeyFile);
    }

    private string Home(int node) => $"{DrivesOf(node).First()}/_predastore";

    private string[] FileArgs(int node) =>
    [
        "--config", File.Exists(OwnConfigFile(node)) ? OwnConfigFile(node) : ConfigFile, "--node", $"{node}",
        "--base-path", Path, "--tls-ca", CaFile,
    ];

    private string[] ServerArgs(int node) =>
    [
        "server",
        .. _shape.Disks.Select(disk => (_shape.Nodes > 1 ? $"https://{hosts.Address(_shape.NodeOf(disk))}" : "") + Drive(disk)),
        "--address", $"{hosts.Address(node)}:{S3Port}", .. File.Exists(ConfigFile) ? ["--config", ConfigFile] : (string[])[],
    ];

    private void WriteServerFiles()
    {
        string transport = _shape.PlainReadsPort is int port ? $"[transport]\nplain_reads_port = {port}\n" : "";
        if (_shape.S3Settings + transport + _shape.MoreToml != "")
            File.WriteAllText(ConfigFile, $"[s3]\n{_shape.S3Settings}\n{transport}{_shape.MoreToml}\n");
        using var ca = DevelopmentCa.Create("clients of the tests");
        File.WriteAllText(CaFile, ca.CertificatePem);
        foreach (int node in hosts.Nodes)
        {
            IssuedCertificate issued = ca.IssueNode((uint)node, [hosts.Address(node)]);
            File.WriteAllText(this[$"certs/node-{node}.pem"], issued.CertificatePem);
            Administrator.Replace(this[$"certs/node-{node}-key.pem"], System.Text.Encoding.ASCII.GetBytes(issued.KeyPem));
        }
    }

    private Task WriteClusterFileAsync()
    {
        LoopbackNetwork network = hosts.Network;
        string toml = ClusterFileText.Of(_shape, network);
        File.WriteAllText(ConfigFile, toml);
        // Behind relays every node listens elsewhere than where it is dialled, so each has a file of its own.
        foreach (int node in hosts.Nodes.Where(_ => _shape.Relayed))
            File.WriteAllText(OwnConfigFile(node), toml
                .Replace("[cluster]", $"[cluster]\nbind = \"{network.HiddenHost(node)}\"", StringComparison.Ordinal)
                .Replace($"port = {network.DataPort(node)}\n", $"port = {network.HiddenDataPort(node)}\n", StringComparison.Ordinal));
        return MakeAsync("certs", "--config", ConfigFile, "--out", this["certs"]);
    }

    private async Task MakeAsync(params string[] words)
    {
        CommandResult result = await S3dProcess.RunAsync(words, program: _shape.Program);
        Assert.True(result.ExitCode == 0, result.Error);
    }
}
