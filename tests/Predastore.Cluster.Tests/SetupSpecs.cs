using System.Net.Sockets;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests;

/// <summary>A cluster from nothing but <c>s3d setup</c>: each node gets only the files of its host, as from the installed package.</summary>
public sealed class SetupSpecs : IDisposable
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(120);
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly LogCheck _logs = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("predastore-setup-").FullName;
    private readonly List<S3dProcess> _nodes = [];

    private string Cluster => Path.Combine(_folder, "cluster");

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        Directory.Delete(_folder, recursive: true);
        _network.Dispose();
        _logs.AssertClean();
    }

    [Fact]
    public async Task Three_hosts_should_become_a_cluster_and_tell_systemd()
    {
        CommandResult made = await S3dProcess.RunAsync(["setup", "--out", Cluster, "--host", .. Enumerable.Range(1, 3).Select(_network.Host)]);
        Assert.True(made.ExitCode == 0, made.Error);
        ClaimPorts();

        string notices = Path.Combine(_folder, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(notices));
        _nodes.Add(Start(1, new Dictionary<string, string> { ["NOTIFY_SOCKET"] = notices }));
        // The others do not run yet: a start must not wait for them.
        Assert.StartsWith("READY=1\n", await HearAsync(systemd));
        _nodes.AddRange([Start(2), Start(3)]);
        Assert.Equal("READY=1\nSTATUS=Ready", await HearAsync(systemd));
        CommandResult waited = await S3dProcess.RunAsync(["wait", "--config", Path.Combine(Cluster, "cluster.toml"), "--timeout", "60"]);
        Assert.True(waited.ExitCode == 0, waited.Error);

        using AmazonS3Client s3 = Client();
        await s3.PutBucketAsync("demo");
        await s3.PutObjectAsync(new() { BucketName = "demo", Key = "a", ContentBody = "b" });
        Assert.Single((await s3.ListObjectsV2Async(new() { BucketName = "demo" })).S3Objects);

        Assert.All(await Task.WhenAll(_nodes.Select(node => node.TerminateAsync())), code => Assert.Equal(0, code));
        Assert.StartsWith("STOPPING=1\n", await HearAsync(systemd));
    }

    // QUIC takes a port on all addresses, and other tests run beside this one.
    private void ClaimPorts()
    {
        foreach (string file in Directory.GetFiles(Cluster, "cluster.toml", SearchOption.AllDirectories))
        {
            string text = File.ReadAllText(file);
            for (int node = 1; node <= 3; node++)
                text = text.Replace($"port = {9990 + node}", $"port = {_network.DataPort(node)}", StringComparison.Ordinal);
            File.WriteAllText(file, text);
        }
    }

    private S3dProcess Start(int node, IReadOnlyDictionary<string, string>? environment = null)
    {
        string host = Path.Combine(Cluster, "hosts", _network.Host(node));
        return S3dProcess.Start(
            _logs,
            ["--config", Path.Combine(host, "cluster.toml"), "--node", $"{node}", "--base-path", _folder, "--encryption-key-file", Path.Combine(host, "master.key")],
            Path.Combine(_folder, $"{node}.log"), environment ?? new Dictionary<string, string>());
    }

    private AmazonS3Client Client()
    {
        Dictionary<string, string> variables = File.ReadLines(Path.Combine(Cluster, "client.env"))
            .Select(line => line["export ".Length..].Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1].Trim('\''));
        return new AmazonS3Client(
            new BasicAWSCredentials(variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]),
            new AmazonS3Config
            {
                ServiceURL = variables["AWS_ENDPOINT_URL"],
                AuthenticationRegion = variables["AWS_DEFAULT_REGION"],
                ForcePathStyle = true,
                MaxErrorRetry = 0,
                HttpClientFactory = new TrustedHttp(variables["AWS_CA_BUNDLE"]),
            });
    }

    private static async Task<string> HearAsync(Socket systemd)
    {
        using var patience = new CancellationTokenSource(ReadyTimeout);
        byte[] buffer = new byte[4096];
        return Encoding.UTF8.GetString(buffer, 0, await systemd.ReceiveAsync(buffer, patience.Token));
    }
}
