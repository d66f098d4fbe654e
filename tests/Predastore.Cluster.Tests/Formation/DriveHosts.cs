using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Disk;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Four hosts with real file systems. Each has a usual command, which a test edits as an operator would.</summary>
internal sealed class DriveHosts : IDisposable
{
    /// <summary>A drive that holds no shards.</summary>
    public const int Ssd = 11;

    public DriveHosts()
    {
        Drives = new Drives(Directory.CreateDirectory(Hosts.PathOf("mnt")).FullName, "ext4", Ssd);
        Hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        File.WriteAllText(Hosts.Variables["S3D_HOCON"] = Hosts.PathOf("tuning.conf"), "predastore.count-interval = 3s");
    }

    public ServerHosts Hosts { get; } = new();

    public Drives Drives { get; }

    /// <summary>The data drives of each host. Drives 2 to 4 are spares for host 1.</summary>
    public Dictionary<int, int[]> Disks { get; } = new() { [1] = [1], [2] = [5, 6], [3] = [7, 8], [4] = [9, 10] };

    /// <summary>The options of <c>s3d server</c> that each host has beside its directories.</summary>
    public Dictionary<int, string[]> Options { get; } = new() { [1] = [], [2] = [], [3] = [], [4] = [] };

    /// <summary>True if the first three hosts have the same list of URLs.</summary>
    public bool HasList { get; set; }

    /// <summary>True if the first three hosts run from a cluster file.</summary>
    public bool HasFile { get; private set; }

    /// <summary>The host that keeps its metadata on <see cref="Ssd"/>.</summary>
    public int? HostWithSsd { get; set; }

    private string ConfigFile => Hosts.PathOf("cluster.toml");

    /// <summary>The words that name the directories of a host, for its start and for offline commands.</summary>
    public string[] Target(int host) => UsesFile(host)
        ? ["--config", ConfigFile, "--node", $"{host}", "--base-path", Hosts.Data(host), .. Proof(host)]
        : [.. Disks[host].Select(Drives.PathOf)];

    /// <summary>The options that prove access to a host.</summary>
    public string[] Proof(int host)
        => UsesFile(host) ? ["--encryption-key-file", KeyOf(host)] : ["--data-dir", Drives.PathOf(Disks[host][0])];

    public void Start(int host, string? program = null)
    {
        IEnumerable<string> directories = !HasList || host > 3 ? Target(host) : Disks.Take(3).SelectMany(
            one => one.Value.Select(drive => $"http://{Hosts.Address(one.Key)}{Drives.PathOf(drive)}"));
        string[] ssd = host == HostWithSsd ? ["--metadata-dir", Drives.PathOf(Ssd)] : [];
        string[] line = UsesFile(host)
            ? Target(host)
            : ["server", .. directories, .. ssd, .. Options[host], "--address", $"{Hosts.Address(host)}:9000"];
        Hosts.StartLine(host, [.. line, "--stop-grace", "0"], program, Drives.Enter);
    }

    /// <summary>Applies the changes of its usual command, or of the cluster file.</summary>
    public async Task RestartAsync(int host)
    {
        await Hosts.StopAsync(host);
        if (HasFile)
            WriteFile();
        Start(host);
    }

    public async Task<string> RunAsync(params string[] words)
    {
        CommandResult result = await S3dProcess.RunAsync(words, Hosts.Variables, Drives.Enter);
        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        return result.Output.Trim();
    }

    /// <summary>Takes a snapshot of a frozen host. Returns once a later boot count is recorded.</summary>
    public async Task SnapshotAsync(int host)
    {
        Hosts[host].Freeze();
        foreach (string drive in Disks[host].Select(Drives.PathOf))
            await NetworkNamespace.RunAsync(Drives.Enter, $"cp -a {drive} {drive}.snapshot");
        string replica = Drives.Find(Disks[host][0], "db").Single();
        ulong copied = Boots();
        Hosts[host].Thaw();
        await Hosts.UntilAsync(() => Boots() >= copied + 2, "a recorded boot count");

        ulong Boots() => IdentityFile.TryRead(new FileDisk(), replica)!.Boots;
    }

    public async Task RollBackAsync(int host)
    {
        await WipeAsync(host);
        foreach (string drive in Disks[host].Select(Drives.PathOf))
            await NetworkNamespace.RunAsync(Drives.Enter, $"cp -a {drive}.snapshot/. {drive}");
    }

    public async Task WipeAsync(int host)
    {
        await Hosts[host].KillAsync();
        foreach (int drive in Disks[host])
            await Drives.ReplaceAsync(drive);
    }

    /// <summary>Writes a cluster file, and lets a program create its certificates and its master key.</summary>
    public async Task SetUpFileAsync(string program)
    {
        HasFile = true;
        WriteFile();
        string[][] commands = [["certs", "--config", ConfigFile, "--out", Hosts.PathOf("certs")], ["keygen", "--out", KeyOf(1)]];
        foreach (string[] command in commands)
            Assert.Equal(0, (await S3dProcess.RunAsync(command, program: program)).ExitCode);
        File.Copy(KeyOf(1), KeyOf(2));
        File.Copy(KeyOf(1), KeyOf(3));
    }

    public void Dispose()
    {
        Drives.Dispose();
        Hosts.Dispose();
    }

    private bool UsesFile(int host) => HasFile && host <= 3;

    private string KeyOf(int host) => Hosts.PathOf($"{host}.key");

    private void WriteFile() => File.WriteAllText(ConfigFile, $$"""
        version = 1
        region = "us-east-1"
        [rs]
        data = 2
        parity = 1
        [s3]
        plain_port = 9000
        [tls]
        ca = "certs/ca.pem"
        cert = "certs/node-{node}.pem"
        key = "certs/node-{node}-key.pem"
        [transport]
        kind = "tls"
        [[auth]]
        access_key_id = "{{OneServer.User}}"
        secret_access_key = "{{OneServer.Password}}"
        account_id = "123456789012"
        [[bucket]]
        name = "{{Chaos.Workload.Bucket}}"
        {{string.Join('\n', Enumerable.Range(1, 3).SelectMany(EntriesOf))}}
        """);

    private IEnumerable<string> EntriesOf(int host)
    {
        yield return Entry("[[db]]", host, 6660, $"{Drives.PathOf(host == HostWithSsd ? Ssd : Disks[host][0])}/db");
        foreach (int drive in Disks[host])
            yield return Entry($"[[storage]]\nnode = {host}", drive, 9991, $"{Drives.PathOf(drive)}/shards");

        string Entry(string head, int id, int port, string path)
            => $"{head}\nid = {id}\nhost = \"{Hosts.Address(host)}\"\nport = {port}\npath = \"{path}\"";
    }
}
