using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Two sites without cluster files.</summary>
public sealed class StandbyMemberSpecs(ITestOutputHelper output) : HostsSpecs
{
    private const int Primary = 1, Standby = 2;

    [Fact]
    public async Task Standby_should_grow_keep_its_own_settings_and_take_over()
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        foreach (int host in new[] { Primary, Standby })
        {
            _hosts.Start(host, [_hosts.Data(host)]);
            await _hosts.ReadyAsync(host);
            await _hosts[host].TerminateAsync();
            _hosts.Start(host, [_hosts.Data(host), "--advertise", _hosts.Address(host)]);
        }

        await _hosts.ReadyAsync(Primary, Standby);
        await JoinSitesAsync();
        var load = LedgerLoad.Of(_hosts, output);
        load.Use(_hosts.Client(Primary));
        await load.DuringAsync(async () =>
        {
            await load.AckedAsync(20);
            Array.ForEach([3, 4], host => _hosts.Start(host, [_hosts.Data(host), "--join", _hosts.Address(Standby)]));
            await _hosts.ReadyAsync(3, 4);
        });

        File.Copy(_hosts.Own(3, "master.key"), _hosts.PathOf("saved.key"));
        await _hosts.AdminAsync(3, "master-key", "confirm-saved", "--file", _hosts.PathOf("saved.key"));
        string settings = _hosts.PathOf("settings.toml");
        _hosts.PutOnOtherDrive("backups");
        File.WriteAllText(settings, $"[backup]\nrepository = \"{_hosts.PathOf("backups")}\"\nevery = \"6h\"\n");
        await _hosts.AdminAsync(3, "settings", "set", "--file", settings, "--yes", "--data-dir", _hosts.Data(3));
        await _hosts.SettledAsync(3, nodes: 3);
        await _hosts.AdminAsync(Primary, "site", "switchover", "--force");
        await _hosts.SettledAsync(Primary, nodes: 1);
        Assert.DoesNotContain("6h", await _hosts.AdminAsync(Primary, "settings", "show"));
        Assert.Contains("6h", await _hosts.AdminAsync(4, "settings", "show"));

        await _hosts.KillAsync(Primary, Standby);
        await load.WriteAsync(5, _hosts.Client(3), _hosts.Client(4));
        await load.CheckAsync("on the hosts that joined the standby");
    }

    private async Task JoinSitesAsync()
    {
        await _hosts.ConnectAsync(Primary, Standby, ["--site"]);
        await _hosts.AdminAsync(Primary, "site", "join", "--remote", "dr", "--address", _hosts.Url(Primary), "--plain-http");
    }
}
