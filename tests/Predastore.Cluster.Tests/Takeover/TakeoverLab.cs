using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Http.Admin.Migration;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Drives that a real MinIO writes, and the servers that take them over with the same variables.</summary>
internal sealed class TakeoverLab : IDisposable
{
    public const string Flag = "--import-minio", KmsVariable = "MINIO_KMS_SECRET_KEY";
    public const string LimitVariable = "S3D_IMPORT_BYTES_PER_SECOND";

    private readonly MinioLayout _layout;

    public TakeoverLab(MinioLayout layout)
    {
        OtherStore.Program(layout.Release);
        (_layout, Drives) = (layout, new MinioDrives(Hosts, layout));
        Hosts.Variables.Clear();
        (Hosts.Variables["MINIO_ROOT_USER"], Hosts.Variables["MINIO_ROOT_PASSWORD"]) =
            (OtherStore.MinioRoot, OtherStore.DefaultSecret);
        Hosts.Variables[KmsVariable] = OtherStore.KmsSecret;
        if (layout.Hosts > 1)
            Hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        if (layout.HasTls)
            Hosts.CaFile =
                OtherStore.WriteCertificate(Directory.CreateDirectory(Hosts.PathOf("certs")).FullName, Hosts.Address(1));
        foreach (string drive in Drives.All)
        {
            Directory.CreateDirectory(drive);
            if (layout.DriveMiB > 0)
                Hosts.Keep(SmallDisk.Mount(drive, (long)layout.DriveMiB << 20));
        }
    }

    public ServerHosts Hosts { get; } = new();

    public MinioDrives Drives { get; }

    public IEnumerable<int> Numbers => Enumerable.Range(1, _layout.Hosts);

    /// <summary>A client of the first host that runs. It repeats no request.</summary>
    public AmazonS3Client S3 => Hosts.OnceClient(Hosts.Gateway);

    /// <summary>The drives on MinIO's command line.</summary>
    public string[] Volumes => _layout.Hosts == 1
        ? [.. Pools]
        : [.. Numbers.SelectMany(host => Drives.OfHost(host).Select(drive => $"http://{Hosts.Address(host)}:9000{drive}"))];

    /// <summary>Another program than that of the tests.</summary>
    public string? Program { get; set; }

    /// <summary>The variables that only one host gets.</summary>
    public Func<int, IReadOnlyDictionary<string, string>> VariablesOf { get; set; } = _ => new Dictionary<string, string>();

    private IEnumerable<string> Pools
    {
        get
        {
            int first = _layout.Drives - _layout.SecondPool;
            yield return $"{Hosts.Data(1)}/d{{1...{first}}}";
            if (_layout.SecondPool > 0)
                yield return $"{Hosts.Data(1)}/d{{{first + 1}...{_layout.Drives}}}";
        }
    }

    /// <summary>A new lab after a first step. If that fails, the lab is disposed.</summary>
    public static async Task<TakeoverLab> PrepareAsync(MinioLayout layout, Func<TakeoverLab, Task> prepare)
    {
        var lab = new TakeoverLab(layout);
        try
        {
            await prepare(lab);
            return lab;
        }
        catch
        {
            lab.Dispose();
            throw;
        }
    }

    /// <summary>Runs MinIO on the drives for one function, with compression and a KMS key.</summary>
    public async Task WithMinioAsync(Func<OtherStore, AmazonS3Client, Task> use, bool hasSecondPool = true)
    {
        Dictionary<string, string> variables = new()
        {
            // The release of 2023 wants 2 GiB of free space for an upload that it compresses.
            ["MINIO_COMPRESSION_ENABLE"] = _layout.DriveMiB > 0 ? "off" : "on",
            ["MINIO_COMPRESSION_ALLOW_ENCRYPTION"] = "on",
        };
        if (_layout.SecondPool > 0)
            variables["MINIO_ERASURE_SET_DRIVE_COUNT"] = $"{_layout.SecondPool}";
        using OtherStore minio = await OtherStore.MinioAsync(
            Pools.First(), _layout.HasTls, name: _layout.Release, more: variables,
            secondPool: hasSecondPool ? Pools.ElementAtOrDefault(1) : null,
            hosts: _layout.Hosts > 1 ? [.. Numbers.Select(Drives.OfHost)] : null);
        using AmazonS3Client old = minio.Client();
        if (_layout.Hosts > 1)
        {
            await Wait.UntilAsync(
                async () => (await minio.McAsync("mc admin info old || true")).Contains($"{_layout.Drives} drives online"),
                ServerHosts.Limit, "all hosts of MinIO are up");
        }

        await use(minio, old);
    }

    /// <summary>Starts a host, and does not wait for it.</summary>
    public void Launch(int host, string[]? volumes = null, IReadOnlyList<string>? prefix = null)
    {
        string[] line =
        [
            "server", "--address", Hosts.Endpoint(host).Authority, .. _layout.HasTls
                ? ["--certs-dir", Hosts.PathOf("certs")]
                : (string[])[],
            .. volumes ?? Volumes, Flag,
        ];
        Hosts.StartLine(host, line, Program, prefix, new(Hosts.Variables.Concat(VariablesOf(host))));
    }

    /// <summary>Starts the given hosts, or all, and waits until they are ready.</summary>
    public async Task StartAsync(params int[] hosts)
    {
        hosts = hosts is [] ? [.. Numbers] : hosts;
        Array.ForEach(hosts, host => Launch(host));
        await Hosts.WaitReadyAsync(hosts);
    }

    /// <summary>Starts all hosts with a bandwidth limit, so that objects stay in MinIO's format although a copy fits.</summary>
    public Task StartLimitedAsync()
    {
        Hosts.Variables[LimitVariable] = "1KiB";
        return StartAsync();
    }

    /// <summary>Runs <c>s3d admin</c>, which must succeed, and returns its output.</summary>
    public Task<string> AdminAsync(string line) => Hosts.Admin.AdminAsync(line.Split(' '));

    /// <summary>Runs <c>s3d admin</c>, which must fail, and returns its error.</summary>
    public async Task<string> RefusedAsync(string line)
    {
        CommandResult result = await Hosts.Admin.TryAdminAsync(line.Split(' '));
        Assert.True(result.ExitCode != 0, $"'{line}' has succeeded: {result.Output}");
        return result.Error;
    }

    public Task LimitAsync(string bytesPerSecond)
        => AdminAsync($"migrate limit --remote minio-volume --bytes-per-second {bytesPerSecond}");

    public Task<MigrationStatus> StatusAsync() => Hosts.Admin.CallAsync(MigrationActions.Status, new MigrationChoice());

    /// <summary>Waits until a condition holds for one bucket, or for all.</summary>
    public async Task UntilAsync(Func<MigratedBucket, bool> condition, string? bucket = null, TimeSpan? limit = null)
    {
        try
        {
            await Poll.UntilAsync(
                async ()
                    => (await StatusAsync()).Buckets.Where(one => one.Bucket == (bucket ?? one.Bucket)).ToArray() is [_, ..] all
                    && all.All(condition),
                limit ?? ServerHosts.Limit, interval: 4 * Wait.Interval);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{await AdminAsync("migrate status")}{await AdminAsync("migrate report")}{Hosts.Tails}");
        }
    }

    /// <summary>Does what must precede a consent.</summary>
    public async Task PrepareConsentAsync(TimeSpan? limit = null)
    {
        await UntilAsync(bucket => bucket is { Listed: true, Verifying: false }, limit: limit);
        await ConfirmKeyAsync();
    }

    /// <param name="below">The data directory within the first drive.</param>
    public async Task ConfirmKeyAsync(string below = "")
    {
        await AdminAsync($"master-key export --out {Hosts.PathOf("saved.key")} --data-dir {Drives[1, below]}");
        await AdminAsync($"master-key confirm-saved --file {Hosts.PathOf("saved.key")}");
    }

    public Task ConvertedAsync(string? bucket = null, TimeSpan? limit = null)
        => UntilAsync(one => one.Phase == MigrationPhases.Done, bucket, limit);

    public void Dispose() => Hosts.Dispose();
}
