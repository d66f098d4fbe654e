using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Amazon.S3;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>A real MinIO, Garage or SeaweedFS, with a loopback address and a folder of its own.</summary>
internal sealed class OtherStore : IDisposable
{
    public const string MinioRoot = "minioadmin", DefaultSecret = "the-secret-of-the-old-store", KmsKey = "old-key";

    /// <summary>The value of <c>MINIO_KMS_SECRET_KEY</c>.</summary>
    public static readonly string KmsSecret = $"{KmsKey}:{Convert.ToBase64String(new byte[32])}";

    private const string SeaweedRoot = "seaweed";

    // In a container, MinIO refuses peers with loopback addresses. This one exists only in the store's network namespace.
    private const string PeerAddress = "192.0.2.1";

    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly TemporaryFolder _folder = new();
    private readonly List<Process> _processes = [];

    public string KeyId { get; private init; } = MinioRoot;

    public string Secret { get; private init; } = DefaultSecret;

    public string Region { get; private init; } = "us-east-1";

    /// <summary>Null for plain HTTP.</summary>
    public string? CaFile { get; private set; }

    /// <summary>Where it runs; null unless it was started as isolated.</summary>
    public NetworkNamespace? Namespace { get; private set; }

    public string Url => $"{(CaFile is null ? "http" : "https")}://{Host}:9000";

    /// <summary>A free address for something in front of it.</summary>
    public IPEndPoint Beside => new(IPAddress.Parse(_network.Host(2)), 9000);

    private string Host => _network.Host(1);

    public string this[string name] => Path.Combine(_folder.Path, name);

    /// <summary>Skips the test if <c>scripts/clients.sh</c> has not fetched the program.</summary>
    public static string Program(string name)
    {
        string[] folders =
            [Path.Combine(TestVariables.Clients, "bin"), .. Environment.GetEnvironmentVariable("PATH")!.Split(':')];
        string? found = folders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
        Skip.If(found is null, $"{name} is not here; scripts/clients.sh {name} fetches it");
        return found!;
    }

    /// <param name="data">Its drive; null for an empty one.</param>
    /// <param name="tls">True for HTTPS.</param>
    /// <param name="isolated">True for a network namespace of its own.</param>
    /// <param name="domain">Buckets are also reached as names below it.</param>
    /// <param name="kms">False for no KMS key, so that MinIO stores its users unencrypted.</param>
    /// <param name="name">The name of the release in <c>scripts/clients.sh</c>.</param>
    /// <param name="more">Further environment variables.</param>
    /// <param name="secondPool">The drives of a second server pool.</param>
    /// <param name="hosts">The drives of each host of a distributed MinIO, instead of <paramref name="data"/>.</param>
    public static Task<OtherStore> MinioAsync(
        string? data = null, bool tls = false, bool isolated = false, string domain = "", bool kms = true, string name = "minio",
        Dictionary<string, string>? more = null, string? secondPool = null, string[][]? hosts = null)
    {
        string program = Program(name);
        return new OtherStore().StartedAsync(isolated || hosts is not null, async store =>
        {
            if (hosts is not null)
                await NetworkNamespace.RunAsync(store.Namespace!.Enter, $"ip address add {PeerAddress}/32 dev lo");
            Directory.CreateDirectory(store["certs"]);
            if (tls)
                store.CaFile = WriteCertificate(store["certs"], store.Host);
            string[] drives = hosts is null
                ? [data ?? store["data"], .. secondPool is null ? [] : (string[])[secondPool]]
                : [.. hosts.SelectMany((own, host) => own.Select(drive => $"http://{PeerAddress}:{PortOf(host)}{drive}"))];
            Dictionary<string, string> variables = new(more ?? [])
            {
                ["MINIO_ROOT_USER"] = store.KeyId,
                ["MINIO_ROOT_PASSWORD"] = store.Secret,
                ["MINIO_DOMAIN"] = domain,
                ["MINIO_BROWSER"] = "off",
                ["MINIO_UPDATE"] = "off",
            };
            if (kms)
                variables["MINIO_KMS_SECRET_KEY"] = KmsSecret;

            // Otherwise MinIO refuses several drives on the root file system.
            if (data?.Contains("...") == true || hosts is not null)
                variables["MINIO_CI_CD"] = "1";
            for (int host = 0; host < (hosts?.Length ?? 1); host++)
            {
                string[] addresses =
                [
                    "--address", $"{(hosts is null ? store.Host : "")}:{PortOf(host)}",
                    "--console-address", $"{store.Host}:{PortOf(host) + 1}",
                ];
                await store.LaunchAsync(program, ["server", "--certs-dir", store["certs"], .. addresses, .. drives], variables);
            }

            await store.WaitReadyAsync();
        });
    }

    public static Task<OtherStore> GarageAsync(bool isolated = false)
    {
        string program = Program("garage");
        var garage = new OtherStore { KeyId = "GK" + new string('1', 24), Secret = new string('2', 64), Region = "garage" };
        return garage.StartedAsync(isolated, async store =>
        {
            await File.WriteAllTextAsync(store["garage.toml"], $"""
                metadata_dir = "{store["meta"]}"
                data_dir = "{store["data"]}"
                replication_factor = 1
                rpc_bind_addr = "{store.Host}:3901"
                rpc_public_addr = "{store.Host}:3901"
                rpc_secret = "{new string('3', 64)}"
                [s3_api]
                s3_region = "garage"
                api_bind_addr = "{store.Host}:9000"
                """);
            Dictionary<string, string> variables = new() { ["GARAGE_CONFIG_FILE"] = store["garage.toml"], ["GARAGE"] = program };
            await store.LaunchAsync(program, ["server"], variables);
            (int code, string said) = await ClientSpecs.RunAsync("bash", ["-ec", $"""
                for _ in $(seq 300); do "$GARAGE" status > /dev/null 2>&1 && break; sleep 0.2; done
                "$GARAGE" layout assign -z here -c 1G "$("$GARAGE" node id -q | cut -d@ -f1)"
                "$GARAGE" layout apply --version 1
                "$GARAGE" key import --yes {store.KeyId} {store.Secret}
                "$GARAGE" key allow --create-bucket {store.KeyId}
                """], store[""], variables);
            Assert.True(code == 0, said);
            await store.WaitReadyAsync();
        });
    }

    public static Task<OtherStore> SeaweedAsync()
    {
        string program = Program("weed");
        return new OtherStore { KeyId = SeaweedRoot }.StartedAsync(isolated: false, async store =>
        {
            await File.WriteAllTextAsync(store["s3.json"], $$"""
                {"identities": [{"name": "admin", "actions": ["Admin", "Read", "Write", "List", "Tagging"],
                  "credentials": [{"accessKey": "{{store.KeyId}}", "secretKey": "{{store.Secret}}"}]}]}
                """);
            string[] words =
            [
                "server", $"-dir={Directory.CreateDirectory(store["data"]).FullName}", $"-ip={store.Host}",
                $"-ip.bind={store.Host}",
                "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100", "-volume.minFreeSpace=0",
                $"-filer.localSocket={store["filer.sock"]}", $"-s3.localSocket={store["s3.sock"]}",
                "-s3", "-s3.port=9000", "-s3.port.iceberg=0", $"-s3.config={store["s3.json"]}",
            ];
            await store.LaunchAsync(program, ["-logtostderr", .. words], []);
            await store.WaitReadyAsync();
        });
    }

    /// <summary>Writes a self-signed certificate and its key as MinIO names them, and returns the certificate's path.</summary>
    public static string WriteCertificate(string directory, string address)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=old store", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(Path.Join(directory, "public.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Join(directory, "private.key"), key.ExportPkcs8PrivateKeyPem());
        return Path.Join(directory, "public.crt");
    }

    public AmazonS3Client Client() => new(new BasicAWSCredentials(KeyId, Secret), new AmazonS3Config
    {
        ServiceURL = Url,
        AuthenticationRegion = Region,
        ForcePathStyle = true,
        RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        HttpClientFactory = CaFile is null ? new Direct() : new TrustedHttp(CaFile),
    });

    public async Task CreateBucketAsync(string name)
    {
        using AmazonS3Client s3 = Client();
        await s3.PutBucketAsync(name);

        // SeaweedFS responds to parallel uploads with 500 while it creates the first volumes of a bucket.
        using HttpClient http = OneServer.Http();
        if (KeyId == SeaweedRoot)
            await http.GetStringAsync(new Uri($"http://{Host}:9333/vol/grow?collection={name}&count=7"));
    }

    /// <summary>Runs a script in which <c>mc</c> has the alias <c>old</c>, and returns its output.</summary>
    public async Task<string> McAsync(string script)
    {
        string[] words = ["-ec", $"mc() {{ \"$MC\" --insecure \"$@\"; }}\n{script}"];
        (int code, string said) = await ClientSpecs.RunAsync("bash", words, this[""], new()
        {
            ["MC"] = Program("minio-mc"),
            ["MC_CONFIG_DIR"] = this["mc"],
            ["MC_HOST_old"] = Url.Replace("//", $"//{KeyId}:{Secret}@", StringComparison.Ordinal),
        });
        Assert.True(code == 0, said);
        return said;
    }

    public void Stop()
    {
        while (_processes.Count > 0)
            StopLastHost();
    }

    public void StopLastHost()
    {
        using Process last = _processes[^1];
        _processes.Remove(last);
        last.Kill();
        last.WaitForExit(OneServer.Limit);
    }

    public void Dispose()
    {
        Stop();
        Namespace?.Dispose();
        _folder.Dispose();
        _network.Dispose();
    }

    // MinIO takes all addresses of a machine for one host, so its hosts differ in their ports.
    private static int PortOf(int host) => 9000 + (2 * host);

    private async Task<OtherStore> StartedAsync(bool isolated, Func<OtherStore, Task> start)
    {
        try
        {
            Namespace = isolated ? await NetworkNamespace.MakeAsync(_network, nodes: 1) : null;
            await start(this);
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private async Task LaunchAsync(string program, string[] words, Dictionary<string, string> variables)
    {
        await File.AppendAllTextAsync(this["log"], "");
        var start = new ProcessStartInfo(
            "sh", ["-c", "exec \"$@\" >> \"$0\" 2>&1", this["log"], .. Namespace?.Enter ?? [], program, .. words]);
        start.Environment["HOME"] = _folder.Path;
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        _processes.Add(Process.Start(start)!);

        // An orphan would keep its port and folder.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Stop();
    }

    private async Task WaitReadyAsync()
    {
        using HttpClient http = CaFile is null ? OneServer.Http() : new HttpClient(new TrustedHttp(CaFile).CreateHandler());
        await Wait.UntilAsync(
            async () =>
            {
                Assert.False(_processes.Exists(process => process.HasExited), await File.ReadAllTextAsync(this["log"]));
                try
                {
                    // Garage refuses this path as soon as it serves.
                    using HttpResponseMessage answer = await http.GetAsync(new Uri($"{Url}/minio/health/cluster"));
                    return (int)answer.StatusCode < 500;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            OneServer.Limit, "the old store is ready");
    }

    private sealed class Direct : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => OneServer.Http();
    }
}
