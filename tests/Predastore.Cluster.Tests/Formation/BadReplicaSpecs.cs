using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Hosts whose metadata replica is bad get a new one with their usual command.</summary>
public sealed class BadReplicaSpecs : HostsSpecs
{
    private readonly LedgerLoad _load;

    public BadReplicaSpecs(ITestOutputHelper output) => _load = LedgerLoad.Of(_hosts, output);

    [Fact]
    public async Task Rolled_back_founder_and_damaged_replica_should_be_replaced_but_only_with_a_quorum()
    {
        await GrowAfterSnapshotAsync();
        await _hosts.WipeAsync(1);
        TemporaryFolder.Copy(_hosts.PathOf("snapshot"), _hosts.Data(1));
        Start(1);
        await _hosts.WaitReadyAsync(1);
        await _load.WriteAndCheckAsync(_hosts.Client(1), "as soon as the rolled-back founder is ready");
        await ReplacedAsync(1, "/set-aside-");

        await _hosts.KillAsync(2, 3);
        await File.WriteAllTextAsync(_hosts.Own(3, "node-3/db/identity"), "damaged");
        Start(3);
        await _hosts.UntilAsync(() => _hosts.LogOf(3).Contains("stop all nodes and run 's3d recover"), "the advice");
        Assert.False(Directory.Exists(_hosts.Own(3, "node-3/db/quarantine")));
        Start(2);
        await ReplacedAsync(3, "/quarantine/1");

        // Only the two new replicas vote now, and reads need the shards that the founder had lost.
        await _hosts[2].KillAsync();
        await _load.WriteAndCheckAsync(_hosts.Client(3), "without the last old replica");
    }

    private void Start(int host)
        => _hosts.Start(host, [_hosts.Data(host), host == 1 ? "--advertise" : "--join", _hosts.Address(1)]);

    private async Task GrowAfterSnapshotAsync()
    {
        _hosts.Start(1, [_hosts.Data(1)]);
        await _hosts.ReadyAsync(1);
        await _hosts[1].TerminateAsync();
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        Start(1);
        await _hosts.ReadyAsync(1);
        await _hosts[1].SnapshotAsync(_hosts.Data(1), _hosts.PathOf("snapshot"));
        Start(2);
        await _hosts.UntilAsync(() => File.Exists(_hosts.Own(2, "member")), "host 2 becomes node 2");
        Start(3);
        await WholeAsync();
        await _load.WriteAndCheckAsync(_hosts.Client(2), "grown");
    }

    private async Task ReplacedAsync(int host, string place)
    {
        await _hosts.UntilAsync(() => File.Exists($"{Kept()}/identity"), $"host {host} sets its replica aside");
        Assert.Contains(place, Kept());
        await WholeAsync();
        Assert.DoesNotContain("--new-replica", _hosts.LogOf(host));

        string Kept() => Regex.Match(_hosts.LogOf(host), @"keeps the old one in (\S+)").Groups[1].Value;
    }

    private async Task WholeAsync()
    {
        await _hosts.StatusAsync(2, status => status.Raft.VotersReachable == 3);
        await _hosts.SettledAsync(2, nodes: 3);
    }
}
