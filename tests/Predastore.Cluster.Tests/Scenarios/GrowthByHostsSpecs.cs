using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Scenarios;

[Trait("Tier", "Gate")]
public sealed class GrowthByHostsSpecs(ITestOutputHelper output) : HostsSpecs
{
    [Fact]
    public async Task Single_server_should_grow_to_three_hosts_and_then_be_dispensable()
    {
        var load = LedgerLoad.Of(_hosts, output);
        _hosts.Start(1, [_hosts.Data(1)]);
        await _hosts.ReadyAsync(1);
        await load.WriteAsync(20, _hosts.Client(1));
        await _hosts.StopAsync(1);
        _hosts.Start(1, [_hosts.Data(1), "--advertise", _hosts.Address(1)]);
        await _hosts.ReadyAsync(1);

        foreach (int host in (int[])[2, 3])
        {
            string token = (await _hosts.Admin.RunAsync("token", _hosts.Data(1))).Trim();
            _hosts.Start(host, [_hosts.Data(host), "--join", _hosts.Url(1), "--token", token], variables: []);
            await _hosts.ReadyAsync(host);
        }

        await _hosts.SettledAsync(3, nodes: 3);
        await _hosts.StatusAsync(3, status => !status.Warns("voter"));
        await _hosts.KillAsync(1);
        await load.WriteAsync(5, _hosts.Client(2), _hosts.Client(3));
        await load.CheckAsync("without the first server");
    }
}
