using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A real <c>s3d server</c>, with loopback addresses and a folder of its own.</summary>
internal sealed class OneServer : IDisposable
{
    public const string User = "root-user", Password = "root-password";

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly TemporaryFolder _folder = new();
    private S3dProcess? _process;
    private int _starts;

    public LogCheck Logs { get; } = new();

    public Dictionary<string, string> Variables { get; } =
        new() { ["MINIO_ROOT_USER"] = User, ["MINIO_ROOT_PASSWORD"] = Password };

    /// <summary>A command that runs the server, such as one that enters a mount namespace.</summary>
    public IReadOnlyList<string>? Prefix { get; set; }

    /// <summary>Each start has another one.</summary>
    public string Host => _network.Host(_starts);

    public string Url => $"http://{Host}:9000";

    public S3dProcess Process => _process!;

    public string this[string name] => Path.Combine(_folder.Path, name);

    /// <summary>Starts it, and does not wait until it is ready.</summary>
    public void Launch(params string[] words)
    {
        _process?.Dispose();
        _starts = (_starts % 100) + 1;
        _process = S3dProcess.Start(
            Logs, ["server", .. words, "--address", $"{Host}:9000"], this["log"], Variables, prefix: Prefix);
    }

    public async Task StartAsync(params string[] words)
    {
        Launch(words);
        await S3Cluster.WaitUntilAsync(
            () => Task.FromResult(Process.HasExited || Process.Tail.Contains("To try it")), Limit, "ready");
        Assert.False(Process.HasExited, Process.Tail);
    }

    public AmazonS3Client Client(string user = User, string password = Password) => ClientOf(Url, user, password);

    public static AmazonS3Client ClientOf(string url, string user = User, string password = Password) => new(
        new BasicAWSCredentials(user, password),
        new AmazonS3Config { ServiceURL = url, ForcePathStyle = true, HttpClientFactory = new Direct(), MaxErrorRetry = 0 });

    public static HttpClient Http()
        => new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { Timeout = Limit };

    public async Task<HttpStatusCode> StatusOfAsync(string path)
    {
        using HttpClient http = Http();
        using HttpResponseMessage answer = await http.GetAsync(new Uri(Url + path));
        return answer.StatusCode;
    }

    /// <summary>Runs a command with the variables of the server, and returns its output.</summary>
    public async Task<string> AskAsync(params string[] words)
    {
        CommandResult result = await S3dProcess.RunAsync([.. words, "--endpoint", Url], Variables);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }

    public void Dispose()
    {
        _process?.Dispose();
        _folder.Dispose();
        _network.Dispose();
        Logs.AssertClean();
    }

    private sealed class Direct : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => Http();
    }
}
