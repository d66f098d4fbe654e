using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Three voters with two disks each. Two parity shards promise more than a majority of three survives.</summary>
public sealed class MirroredVoterSpecs(ITestOutputHelper output) : HostsSpecs
{
    private static readonly int[] All = [1, 2, 3];

    [Fact]
    public async Task Cluster_should_start_without_the_replica_drives_of_two_voters()
    {
        await StartAsync();
        await _hosts.SettledAsync(3, nodes: 3);
        await _hosts.AdminAsync(3, "erasure", "set", "--data", "2", "--parity", "1", "--allow-reduced-redundancy");
        await _hosts.StatusAsync(3, _ => !Mirrored().Any());
        await _hosts.AdminAsync(3, "erasure", "set", "--data", "2", "--parity", "2");
        await _hosts.StatusAsync(3, status => status.Raft.DisksSpared == 2);
        Assert.Equal([1, 2], Mirrored());
        var load = LedgerLoad.Of(_hosts, output);
        await load.WriteAsync(20, _hosts.Client(3));
        await _hosts.SettledAsync(3, nodes: 3);

        await _hosts.KillAllAsync();
        foreach (int host in All[..2])
            Directory.Delete($"{_hosts.Data(host)}/d1/_predastore", recursive: true);
        await StartAsync();

        await _hosts.StatusAsync(3, status => status.Raft.VotersReachable == 3);
        await load.DuringAsync(() => load.AckedAsync(5));
        await load.CheckAsync("after the loss of two drives");
    }

    private IEnumerable<int> Mirrored()
        => All.Where(host => Directory.Exists($"{_hosts.Data(host)}/d2/_predastore/disk/metadata"));

    private Task StartAsync()
    {
        Array.ForEach(All, host => _hosts.Start(host, [.. _hosts.Line(All).Select(url => url + "/d{1...2}")]));
        return _hosts.ReadyAsync(All);
    }
}
