using System.Net;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Host 1 of <see cref="ServerHosts"/> as a single server, with the variables of MinIO.</summary>
internal sealed class OneServer : IDisposable
{
    public const string User = "root-user", Password = "root-password";

    public static readonly TimeSpan Limit = WaitLimit.Seconds(90);

    private int _starts;

    public OneServer()
    {
        Variables.Clear();
        (Variables["MINIO_ROOT_USER"], Variables["MINIO_ROOT_PASSWORD"]) = (User, Password);
    }

    public ServerHosts Hosts { get; } = new();

    public LogCheck Logs => Hosts.Logs;

    public Dictionary<string, string> Variables => Hosts.Variables;

    /// <summary>A command that runs the server, such as one that enters a mount namespace.</summary>
    public IReadOnlyList<string>? Prefix { get; set; }

    /// <summary>Each start has another one.</summary>
    public string Host => Hosts.Address(1);

    public string Url => Hosts.Url(1);

    public S3dProcess Process => Hosts[1];

    public string this[string name] => Hosts.PathOf(name);

    public static AmazonS3Client ClientOf(string url, string user = User, string password = Password) => new(
        new BasicAWSCredentials(user, password),
        new AmazonS3Config
        {
            ServiceURL = url,
            ForcePathStyle = true,
            HttpClientFactory = new HostClients.PlainHttp(),
            MaxErrorRetry = 0,
        });

    public static HttpClient Http()
        => new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { Timeout = Limit };

    /// <summary>Starts it, and does not wait until it is ready.</summary>
    public void Launch(params string[] words)
    {
        Hosts.Addresses[1] = Hosts.Network.Host(_starts = (_starts % 100) + 1);
        Hosts.StartLine(1, ["server", .. words, "--address", $"{Host}:9000"], null, Prefix);
    }

    public Task StartAsync(params string[] words)
    {
        Launch(words);
        return Hosts.ReadyAsync(1);
    }

    /// <summary>Mounts a small disk, which stays until the server has ended.</summary>
    public SmallDisk Mount(string name, long bytes, int inodes = 0) => Hosts.Keep(SmallDisk.Mount(this[name], bytes, inodes));

    public AmazonS3Client Client(string user = User, string password = Password) => ClientOf(Url, user, password);

    public async Task<HttpStatusCode> StatusOfAsync(string path)
    {
        using HttpClient http = Http();
        using HttpResponseMessage answer = await http.GetAsync(new Uri(Url + path));
        return answer.StatusCode;
    }

    /// <summary>Asks the server with a command in a process of its own, and returns the output.</summary>
    public Task<string> AskAsync(params string[] words) => Hosts.RunAsync([.. words, "--endpoint", Url]);

    /// <summary>Runs a command in this process, and returns all output. Null allows any exit code.</summary>
    public async Task<string> RunAsync(string[] words, int? exit = 0)
    {
        using var said = new StringWriter();
        int code = await Hosts.Admin.ExecuteAsync(words, said, said).WaitAsync(Limit);
        Assert.True(code == (exit ?? code), $"{string.Join(' ', words)} ended with {code}: {said}");
        return said.ToString();
    }

    /// <summary>The same for a command that asks the server.</summary>
    public Task<string> TypeAsync(string line, int? exit = 0) => RunAsync([.. line.Split(' '), "--endpoint", Url], exit);

    /// <summary>Adds a remote with plain HTTP, by default with the root key of another test server.</summary>
    public async Task AddRemoteAsync(string name, string url, string keyId = User, string secret = Password, string flags = "")
    {
        Administrator.Replace(this["secret"], Encoding.UTF8.GetBytes(secret));
        string key = $"--key-id {keyId} --secret-file {this["secret"]}";
        await TypeAsync($"admin remote set --name {name} --address {url} --plain-http {key} {flags}".TrimEnd());
    }

    public Task WaitForAsync(string line, string text)
        => Wait.UntilAsync(async () => (await TypeAsync(line, exit: null)).Contains(text), Limit, $"'{line}' says '{text}'");

    public void Dispose() => Hosts.Dispose();
}
