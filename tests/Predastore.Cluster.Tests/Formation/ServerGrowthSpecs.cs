using Amazon.S3;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>The life of a cluster without a cluster file: growth from one server, settings, removal and restore.</summary>
public sealed class ServerGrowthSpecs : HostsSpecs
{
    private readonly LedgerLoad _load;

    public ServerGrowthSpecs(ITestOutputHelper output) => _load = LedgerLoad.Of(_hosts, output);

    [Fact]
    public async Task Single_server_should_grow_keep_its_settings_and_change_them_through_the_api()
    {
        string settings = _hosts.PathOf("settings.toml");
        _hosts.PutOnOtherDrive("backups");
        File.WriteAllText(settings, "[backup]\nrepository = \"backups\"\nevery = \"6h\"\n");
        _hosts.Start(1, [_hosts.Data(1), "--config", settings]);
        await _hosts.ReadyAsync(1);
        await _load.WriteAsync(20, _hosts.Client(1));
        await _hosts[1].TerminateAsync();
        _hosts.Start(
            1, [_hosts.Data(1), "--config", settings, "--advertise", _hosts.Address(1)],
            new(_hosts.Variables) { ["S3D_CORS_ORIGINS"] = "off" });
        foreach (int host in new[] { 2, 3 })
        {
            await _hosts.ReadyAsync(host - 1);
            string token = await _hosts.RunAsync("token", _hosts.Data(1));
            _hosts.Start(host, [_hosts.Data(host), "--join", _hosts.Url(1), "--token", token], variables: []);
        }

        await _hosts.SettledAsync(3, nodes: 3);
        await _hosts.StatusAsync(3, status => status.Warns("confirm-saved"));
        File.Copy(_hosts.Own(2, "master.key"), _hosts.PathOf("saved.key"));
        await _hosts.AdminAsync(3, "master-key", "confirm-saved", "--file", _hosts.PathOf("saved.key"));
        await _hosts.StatusAsync(3, status => status.Warnings.Count == 0);
        await Wait.UntilAsync(
            async () => (await _hosts.TryAsync(3, "admin", "backup", "status")).ExitCode == 0,
            TimeSpan.FromMinutes(2), "the backup that has waited for the key");
        Assert.Contains("21600", await _hosts.AdminAsync(3, "backup", "status", "--json"));
        string shared = await _hosts.AdminAsync(3, "settings", "show");
        Assert.Contains("cors_origins = []", shared);

        File.WriteAllText(settings, shared.Replace("6h", "2h"));
        await _hosts.AdminAsync(2, "settings", "set", "--file", settings);
        await _hosts.SettledAsync(3, nodes: 3);
        Assert.Contains("7200", await _hosts.AdminAsync(3, "backup", "status", "--json"));

        string audit = await _hosts.AdminAsync(3, "audit", "--json");
        Assert.All(["join cluster", "settings/set", "master-key/confirm-saved"], action => Assert.Contains(action, audit));

        // These hosts each listen on one address, so they use TLS. The first one to restart with QUIC would be cut off.
        string[] set = ["admin", "settings", "set", "--file", settings, "--yes", "--endpoint", _hosts.Url(1)];
        File.WriteAllText(settings, "[transport]\nkind = 'quic'\n");
        CommandResult refused = await S3dProcess.RunAsync([.. set, "--data-dir", _hosts.Data(2)], _hosts.Variables);
        Assert.Contains("nodes 1, 2, 3", refused.Error);
        Assert.DoesNotContain("quic", await _hosts.AdminAsync(3, "settings", "show"));

        // Settings that no node can start with must not stop the cluster.
        File.WriteAllText(settings, "[s3]\ncert = \"missing.crt\"\nkey = \"missing.key\"\n");
        Assert.Contains("--data-dir", (await S3dProcess.RunAsync(set, _hosts.Variables)).Error);
        await _hosts.RunAsync([.. set, "--data-dir", _hosts.Data(2)]);
        await _hosts.StatusAsync(3, status
            => status.Health == "warning" && status.Warnings.Count(warning => warning.Contains("previous settings")) == 3);

        await _hosts[1].KillAsync();
        await _load.WriteAsync(5, _hosts.Client(2), _hosts.Client(3));
        await _load.CheckAsync("without the first server");
    }

    [Fact]
    public async Task Backup_should_restore_a_cluster_on_other_hosts_and_leave_the_original_alone()
    {
        string file = _hosts.PathOf("cluster.toml"), key = _hosts.Own(1, "master.key");
        Array.ForEach([1, 2], host => _hosts.Start(host, _hosts.Line(1, 2)));
        await _hosts.ReadyAsync(1, 2);
        await _load.WriteAsync(20, _hosts.Client(1));
        await _hosts.ConfirmKeyAsync();
        await _hosts.AdminAsync(1, "backup", "--repository", _hosts.PathOf("backups"));

        string[] from = ["--from", _hosts.PathOf("backups"), "--encryption-key-file", key];
        await _hosts.RunAsync(["restore", "cluster-file", .. from, "--out", file]);
        foreach (int node in new[] { 1, 2 })
        {
            File.WriteAllText(file, File.ReadAllText(file)
                .Replace(_hosts.Address(node), _hosts.Address(node + 4)).Replace(_hosts.Data(node), _hosts.Data(node + 4)));
        }

        foreach (int node in new[] { 1, 2 })
        {
            await _hosts.RunAsync(["restore", "node", .. from, "--config", file, "--node", $"{node}", "--yes"]);
            _hosts.Start(node + 4, [.. _hosts.Line(5, 6), "--encryption-key-file", key]);
        }

        await _hosts.ReadyAsync(5, 6);
        await _hosts.StatusAsync(6, status => !status.Warns("joining"));
        _load.Use(_hosts.Client(5), _hosts.Client(6));
        await _load.CheckAsync("restored");
        Assert.DoesNotContain(_hosts.Address(5), File.ReadAllText(_hosts.Own(2, "cluster.toml")));
        await _hosts.SettledAsync(1, nodes: 2);
    }

    [SkippableFact]
    public async Task Host_that_joins_during_the_import_of_a_MinIO_volume_should_serve_its_objects()
    {
        string volume = _hosts.PathOf("volume"), text = new('x', 1 << 20);
        using (OtherStore minio = await OtherStore.MinioAsync(volume, kms: false))
        {
            using AmazonS3Client old = minio.Client();
            await old.PutBucketAsync("files");
            await old.WriteAsync("files", "large", text);
        }

        // The import cannot finish while this file is empty.
        string part = Directory.GetFiles(Path.Join(volume, "files"), "part.1", SearchOption.AllDirectories).Single();
        File.Move(part, _hosts.PathOf("part"));
        await File.WriteAllTextAsync(part, "");
        string[] line = [_hosts.Data(1), "--import-minio", volume];
        _hosts.Start(1, line);
        await _hosts.ReadyAsync(1);
        await _hosts[1].TerminateAsync();
        _hosts.Start(1, [.. line, "--advertise", _hosts.Address(1)]);
        await _hosts.ReadyAsync(1);
        string[] join = [_hosts.Data(2), "--join", _hosts.Url(1), "--token", await _hosts.RunAsync("token", _hosts.Data(1))];
        _hosts.Start(2, join);
        await _hosts.ReadyAsync(2);

        File.Move(_hosts.PathOf("part"), part, overwrite: true);
        using AmazonS3Client s3 = _hosts.Client(2);
        Assert.Equal(text, await s3.TextAsync("files", "large"));
        await _hosts.AdminAsync(1, "migrate", "finish", "--remote", "minio-volume");
        await _hosts.PrintsAsync(1, "is complete");
        Directory.Delete(volume, recursive: true);
        Assert.Equal(text, await s3.TextAsync("files", "large"));
    }
}
