using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Four hosts, of which the last has no replica. Each command is given once, and nobody waits for it.</summary>
public sealed class NodeRemovalSpecs(ITestOutputHelper output) : HostsSpecs
{
    [Fact]
    public async Task Leader_should_leave_by_itself_and_keep_three_voters()
    {
        LedgerLoad load = await StartAsync();
        int leader = (int)(await _hosts.SettledAsync(4, nodes: 4)).Raft.Leader!;

        await BeginAsync("node", "remove", "--node", $"{leader}", "--timeout", "0");

        await _hosts.StatusAsync((leader % 3) + 1, status =>
        {
            Assert.InRange(status.Raft.Voters, 3, 4);
            return status.Nodes.Count == 3;
        });
        await _hosts[leader].WaitForExitAsync();
        Assert.Equal(3, (await _hosts.SettledAsync(4, nodes: 3)).Raft.VotersReachable);
        Assert.Contains("assigning a metadata replica to node 4", await _hosts.AdminAsync(4, "audit", "--json"));
        await load.CheckAsync("without the first leader");
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Dead_host_should_leave_by_itself_after_another_removal_was_cancelled()
    {
        LedgerLoad load = await StartAsync();
        await BeginAsync("node", "remove", "--node", "4", "--timeout", "0");
        Assert.Contains("cancelled", await _hosts.AdminAsync(2, "node", "add", "--node", "4"));
        await _hosts.SettledAsync(4, nodes: 4);

        await _hosts[1].KillAsync();
        await BeginAsync("node", "remove", "--node", "1", "--timeout", "0");

        Assert.Equal(3, (await _hosts.SettledAsync(4, nodes: 3)).Raft.VotersReachable);
        await load.CheckAsync("without the dead host");
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Replica_should_move_off_a_host_that_stays_down()
    {
        File.WriteAllText(_hosts.Variables["S3D_HOCON"] = _hosts.PathOf("conf"), "predastore.maintenance.move-replica-after=70s");
        LedgerLoad load = await StartAsync();

        await _hosts[1].KillAsync();
        await _hosts.PrintsAsync(4, "its new metadata replica");
        await _hosts.StatusAsync(2, status => status.Raft is { Voters: 3, VotersReachable: 3 });

        _hosts.Start(1, _hosts.Line(1, 2, 3));
        await _hosts.SettledAsync(1, nodes: 4);
        await _hosts.AdminAsync(2, "disk", "drain", "--id", "1");
        await BeginAsync("disk", "remove", "--id", "1");
        await _hosts.StatusAsync(2, status => status.Storages.Count(disk => disk.State != "removed") == 3);
        await load.CheckAsync("without the first disk");
    }

    private async Task<LedgerLoad> StartAsync()
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        Array.ForEach([1, 2, 3], host => _hosts.Start(host, _hosts.Line(1, 2, 3)));
        await _hosts.ReadyAsync(1, 2, 3);
        _hosts.Start(4, [_hosts.Data(4), "--join", _hosts.Address(1)]);
        await _hosts.ReadyAsync(4);
        await _hosts.SettledAsync(4, nodes: 4);
        var load = LedgerLoad.Of(_hosts, output);
        await load.WriteAsync(20, _hosts.Client(4));
        return load;
    }

    private async Task BeginAsync(params string[] words)
    {
        CommandResult result = await _hosts.TryAsync(2, ["admin", .. words]);
        output.WriteLine(result.Output + result.Error);
        Assert.Contains("without another command", (result.Output + result.Error).ReplaceLineEndings(" "));
        Assert.Equal(6, result.ExitCode);
    }
}
