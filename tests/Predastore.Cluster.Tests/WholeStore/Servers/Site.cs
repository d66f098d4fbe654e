using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Takeover;
using Predastore.Cluster.Tests.WholeStore.Client;

namespace Predastore.Cluster.Tests.WholeStore.Servers;

internal sealed class Member(int number, List<int> drives)
{
    public int Number => number;

    public List<int> Drives => drives;

    /// <summary>The last release, or null for the program under test.</summary>
    public string? Program { get; set; }

    /// <summary>False for a host that joined later.</summary>
    public bool IsFounder { get; init; } = true;

    public bool IsRunning { get; set; }
}

/// <summary>The hosts of one store, as its operator handles them: with their command lines and the CLI.</summary>
internal sealed class Site
{
    private readonly Machines _machines;
    private readonly Deployment _deployment;

    public Site(Machines machines, Deployment deployment, int firstHost, int hosts, int disks, string? program)
    {
        (_machines, _deployment, FoundingHosts, FoundingDisks) = (machines, deployment, hosts, hosts * disks);
        Hosts = [.. Enumerable.Range(firstHost, hosts).Select(number
            => new Member(number, [.. Enumerable.Range(0, disks).Select(_ => machines.TakeDrive())]) { Program = program })];
        IsBeforeUpgrade = program is not null;
    }

    public List<Member> Hosts { get; }

    public int FoundingHosts { get; }

    public int FoundingDisks { get; }

    public bool IsCluster => FoundingHosts > 1;

    /// <summary>True if it keeps its objects and takes uploads without one disk.</summary>
    public bool IsRedundant => FoundingDisks >= 3;

    public bool IsBeforeUpgrade { get; set; }

    public Trouble Trouble { get; } = new();

    /// <summary>The hosts that the present fault spares, or all if it spares none.</summary>
    public Member[] Healthy => IsCluster ? [.. Hosts.Where(host => host != Trouble.Fault?.Host)] : [.. Hosts];

    /// <summary>More options for the next starts.</summary>
    public string[] Options { get; set; } = [];

    /// <summary>True while the founders start with the flag and the KMS key of a takeover.</summary>
    public bool ImportsMinio { get; set; }

    public string Repository => _machines.Hosts.PathOf($"repository-{Hosts[0].Number}");

    public S3dProcess this[Member host] => _machines.Hosts[host.Number];

    public string Url(Member host) => _machines.Url(_machines.Address(host.Number));

    public string[] Directories(Member host) => [.. host.Drives.Select(_machines.Drives.PathOf)];

    /// <summary>For its server, and for a recovery.</summary>
    public string[] MetadataFlags(Member host) => _machines.MetadataDisk(host.Number) is { } disk ? ["--metadata-dir", disk] : [];

    public async Task StartAsync(Member host)
    {
        string[] disks = !IsCluster ? Directories(host)
            : !host.IsFounder ? [.. Directories(host), "--join", _machines.Address(Hosts[0].Number)]
            : [.. Hosts.Where(one => one.IsFounder).SelectMany(one => Directories(one).Select(path => Url(one) + path))];
        string[] tls = _machines.CaFile is { } file ? ["--tls-cert", file, "--tls-key", Path.ChangeExtension(file, "key")] : [];
        Dictionary<string, string> variables = Variables();
        if (_deployment.HasLittleMemory)
            variables["DOTNET_GCTotalPhysicalMemory"] = "10000000";
        string[] line =
            ["server", .. disks, .. MetadataFlags(host), .. tls, .. Options, "--console-address", "off", "--stop-grace", "0"];
        if (ImportsMinio && host.IsFounder)
        {
            line = [.. line, TakeoverLab.Flag];
            (variables[TakeoverLab.KmsVariable], variables[TakeoverLab.LimitVariable]) = (OtherStore.KmsSecret, "1KiB");
        }

        _machines.Hosts.StartLine(host.Number, line, host.Program, await _machines.EnterAsync(host.Number), variables);
        host.IsRunning = true;
    }

    /// <summary>
    /// Starts MinIO instead of the store, with the same address, certificate and root key. One process gets the drives of all
    /// hosts, which gives the same files: a new distributed MinIO serves long before it has formatted its last drive.
    /// </summary>
    public async Task StartMinioAsync(Member host)
    {
        string home = Directory.CreateDirectory(_machines.Hosts.PathOf("minio")).FullName;
        if (_machines.CaFile is { } file)
        {
            File.Copy(file, Path.Combine(home, "public.crt"));
            File.Copy(Path.ChangeExtension(file, "key"), Path.Combine(home, "private.key"));
        }

        Dictionary<string, string> variables = new()
        {
            ["HOME"] = home,
            ["MINIO_ROOT_USER"] = Caller.Root.KeyId!,
            ["MINIO_ROOT_PASSWORD"] = Caller.Root.Secret,
            [TakeoverLab.KmsVariable] = OtherStore.KmsSecret,
            ["MINIO_BROWSER"] = "off",
            ["MINIO_UPDATE"] = "off",
            // Otherwise it fills gigabytes of buffers at its start.
            ["MINIO_CI_CD"] = "1",
            ["MINIO_COMPRESSION_ENABLE"] = "on",
            ["MINIO_COMPRESSION_ALLOW_ENCRYPTION"] = "on",
        };
        _machines.Hosts.StartLine(
            host.Number, ["server", "--certs-dir", home, .. Hosts.SelectMany(Directories)],
            OtherStore.Program(_deployment.Minio!),
            [.. await _machines.Network.EnterAsync(host.Number), .. _machines.Drives.Enter], variables);
        host.IsRunning = true;
    }

    public async Task StopAsync(Member host, bool isOrderly)
    {
        // No program can handle a signal in the first moments of its process.
        if (isOrderly)
        {
            await Finding.UnlessWithinAsync(
                60, "a server prints nothing", () => Task.FromResult(this[host].Tail is "" ? $"host {host.Number}" : null));
        }

        host.IsRunning = false;
        if (!isOrderly)
            await this[host].KillAsync();
        else if (await this[host].TerminateAsync() is var code && !this[host].EndedInOrder)
            throw new Finding("a shutdown failed", $"host {host.Number} exited with {code}:\n{this[host].Tail}");
    }

    public void RequireRunning()
    {
        foreach (Member host in Hosts.Where(host => host.IsRunning && this[host].HasExited && host.IsRunning))
            throw new Finding("a server exited", $"host {host.Number}, with {this[host].ExitCode}:\n{this[host].Tail}");
    }

    /// <summary>Runs <c>s3d</c> on a host.</summary>
    public async Task<CommandResult> ShellAsync(Member host, params string[] words)
        => await S3dProcess.RunAsync(words, Variables(), await _machines.EnterAsync(host.Number), host.Program);

    /// <summary>Runs a command of <c>s3d</c> on a host, against its server.</summary>
    public Task<CommandResult> CommandAsync(Member host, params string[] words)
    {
        string[] trust = _machines.CaFile is { } file ? ["--tls-ca", file] : [];
        return ShellAsync(host, [.. words, "--endpoint", _machines.Url("127.0.0.1"), .. trust]);
    }

    private Dictionary<string, string> Variables() => new()
    {
        ["S3D_ROOT_USER"] = Caller.Root.KeyId!,
        ["S3D_ROOT_PASSWORD"] = Caller.Root.Secret,
        ["S3D_CLUSTER_SECRET"] = IsCluster ? "a-secret-of-the-tests" : "",
        ["S3D_TLS_ENGINE"] = _deployment.TlsEngine ?? "auto",
        ["S3D_HOCON"] = _machines.Hosts.PathOf("tuning.conf"),
    };
}
