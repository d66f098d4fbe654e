using Amazon.Runtime;
using Amazon.S3;
using Predastore.Host.Config;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>The folder that <c>s3d setup</c> or <c>s3d grow</c> makes. Each host runs from its own files alone.</summary>
internal sealed class SetupFolder(ServerHosts hosts)
{
    public string Config => this["cluster.toml"];

    public string this[string name] => hosts.PathOf($"cluster/{name}");

    /// <summary>Runs <c>setup</c> or <c>grow</c> on the folder. The clients of the hosts then use its CA and its key.</summary>
    public async Task MakeAsync(IReadOnlyDictionary<string, string>? variables, params string[] words)
    {
        CommandResult made = await S3dProcess.RunAsync([.. words, "--out", this[""]], variables);
        Assert.True(made.ExitCode == 0, made.Output + made.Error);
        foreach (string path in Directory.GetFiles(this[""], "cluster.toml", SearchOption.AllDirectories))
            File.WriteAllText(path, WithFreePorts(File.ReadAllText(path), hosts.Network));
        ClusterFile file = ClusterFile.Load(Config);
        (hosts.CaFile, hosts.Variables["S3D_REGION"]) = (this["ca.pem"], file.Region);
        hosts.Variables[RootKey.User] = file.Auths[0].AccessKeyId;
        hosts.Variables[RootKey.Password] = file.Auths[0].SecretAccessKey;
    }

    /// <summary>QUIC takes a port on all addresses, and other tests run beside this one.</summary>
    public static string WithFreePorts(string toml, LoopbackNetwork network) => Enumerable.Range(1, 3)
        .Aggregate(toml, (text, node) => text.Replace($"port = {9990 + node}\n", $"port = {network.DataPort(node)}\n"));

    /// <summary>A client with nothing but the variables that the program gave to its user.</summary>
    public static AmazonS3Client ClientOf(Dictionary<string, string> variables) => new(
        new BasicAWSCredentials(variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]),
        new AmazonS3Config
        {
            ServiceURL = variables["AWS_ENDPOINT_URL"],
            AuthenticationRegion = variables["AWS_DEFAULT_REGION"],
            ForcePathStyle = true,
            MaxErrorRetry = 0,
            HttpClientFactory = new TrustedHttp(variables["AWS_CA_BUNDLE"]),
        });

    public void Start(int node, Dictionary<string, string>? variables = null)
    {
        string files = this[$"hosts/{hosts.Address(node)}"];
        string[] line = ["--config", $"{files}/cluster.toml", "--node", $"{node}", "--base-path", hosts.PathOf("")];
        hosts.StartLine(node, line, null, null, new(variables ?? []) { ["ENCRYPTION_KEY_FILE"] = $"{files}/master.key" });
    }

    public Task ReadyAsync(int node) => hosts.RunAsync("wait", "--config", Config, "--node", $"{node}", "--timeout", "55");
}
