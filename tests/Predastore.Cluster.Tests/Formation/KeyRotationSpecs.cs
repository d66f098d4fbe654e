using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary><c>master-key rotate --save-to</c> and <c>backup schedule</c>.</summary>
public sealed class KeyRotationSpecs(ITestOutputHelper output) : IDisposable
{
    private readonly ServerHosts _hosts = new();

    private string Saved => _hosts.PathOf("saved.key");

    private string[] Rotate => ["master-key", "rotate", "--save-to", Saved, "--data-dir", _hosts.Data(1)];

    private string[] Schedule => ["backup", "schedule", "--data-dir", _hosts.Data(1)];

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Cluster_should_rotate_despite_an_interruption_and_take_back_a_rolled_back_host()
    {
        Array.ForEach([1, 2, 3], Start);
        await _hosts.SettledAsync(1, nodes: 3);
        await _hosts.ConfirmKeyAsync();
        await RefusedAsync("--data-dir", "backup", "schedule", "--repository", _hosts.PathOf("backups"));
        Assert.Contains("last good backup", await RunAsync([.. Schedule, "--repository", _hosts.PathOf("backups")]));
        await _hosts[3].KillAsync();
        await NetworkNamespace.RunAsync([], $"cp -a {_hosts.Data(3)} {_hosts.PathOf("snapshot")}");
        await RefusedAsync("node 3 does not respond, so nothing was changed", Rotate);
        Assert.False(File.Exists(Saved));
        Start(3);
        await _hosts.ReadyAsync(3);

        var load = LedgerLoad.Of(_hosts, output, TimeSpan.FromMilliseconds(200));
        load.Use(_hosts.Client(1), _hosts.Client(2));
        await load.DuringAsync(async () =>
        {
            await load.AckedAsync(5);
            await RefusedAsync("run the same command again", [.. Rotate, "--timeout", "0"]);
            await RunAsync(Rotate);
        });
        AssertOnlyNewKey(1, 2, 3);
        Assert.DoesNotContain("restarts to apply", _hosts[1].Tail);

        await _hosts.WipeAsync(3);
        Directory.Move(_hosts.PathOf("snapshot"), _hosts.Data(3));
        Start(3);
        await _hosts.PrintsAsync(3, "the file that the rotation saved");
        Administrator.Replace(_hosts.Own(3, "master.key"), File.ReadAllBytes(Saved));
        await _hosts.ReadyAsync(3);
        await RunAsync(Rotate);
        AssertOnlyNewKey(3);
        load.Use(_hosts.Client(3));
        await load.CheckAsync("on the host that was rolled back");

        void Start(int host) => _hosts.Start(host, _hosts.Line(1, 2, 3));
    }

    [Fact]
    public async Task Single_server_should_rotate_and_report_a_schedule_that_has_no_effect()
    {
        string[] disks = [_hosts.Data(1), _hosts.Data(2)], repository = ["--repository", _hosts.PathOf("backups")];
        _hosts.Start(1, disks);
        await _hosts.ReadyAsync(1);
        await _hosts.ConfirmKeyAsync();
        await RefusedAsync("has other files", [.. Schedule, "--repository", _hosts.Data(2)]);
        Assert.Contains("+ [backup] every = \"6h\"", await RunAsync([.. Schedule, .. repository, "--every", "6h"]));
        await RefusedAsync("needs access to a host", ["backup", "schedule", .. repository, "--every", "30d"]);

        File.SetUnixFileMode(_hosts.Own(1, "master.key"), UnixFileMode.UserRead);
        await RefusedAsync("read-only", Rotate);
        Assert.False(File.Exists(Saved));
        File.SetUnixFileMode(_hosts.Own(1, "master.key"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Assert.Contains("retired", await RunAsync([.. Rotate, "--keep-old-key"]));
        await RunAsync(Rotate);
        await RefusedAsync("already complete", Rotate);
        string audit = await RunAsync(["audit", "--json"]);
        Assert.Equal(2, audit.AsSpan().Count("master-key/distribute"));
        Assert.All(["added", "removed"], verb => Assert.Matches($"{verb} master key [0-9a-f]{{16}} on node 1", audit));
        await _hosts.RunAsync(["admin", "backup", "verify", .. repository, "--encryption-key-file", Saved]);
        Assert.Contains("No backups are scheduled", await RunAsync([.. Schedule, "--off"]));

        await _hosts[1].KillAsync();
        File.WriteAllText(_hosts.PathOf("own.toml"), "[backup]\nrepository = 'other'");
        _hosts.Start(1, [.. disks, "--config", _hosts.PathOf("own.toml")]);
        await _hosts.ReadyAsync(1);
        AssertOnlyNewKey(1, 2);
        await _hosts.ConfirmKeyAsync();
        await RefusedAsync("own.toml on node 1 overrides it", [.. Schedule, .. repository]);
    }

    public void Dispose() => _hosts.Dispose();

    private void AssertOnlyNewKey(params int[] hosts)
    {
        byte[] saved = File.ReadAllBytes(Saved);
        Assert.All(hosts, host => Assert.Equal(saved[..32], File.ReadAllBytes(_hosts.Own(host, "master.key"))));
        Assert.All(hosts.SelectMany(host => Directory.GetFiles(_hosts.Own(host, ""), "master*")),
            file => Assert.Equal(-1, File.ReadAllBytes(file).AsSpan().IndexOf(saved.AsSpan(32))));
    }

    private async Task<string> RunAsync(string[] words)
    {
        string printed = await _hosts.AdminAsync(1, words);
        output.WriteLine(printed);
        return printed;
    }

    private async Task RefusedAsync(string reason, params string[] words)
    {
        CommandResult result = await _hosts.TryAsync(1, ["admin", .. words]);
        output.WriteLine(result.Output + result.Error);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(reason, result.Output + result.Error);
    }
}
