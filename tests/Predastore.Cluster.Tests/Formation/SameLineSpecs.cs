using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Hosts that all run the same command line.</summary>
[Collection(HostInterfaces.Name)]
public sealed class SameLineSpecs(ITestOutputHelper output)
{
    private static readonly string Prefix = BridgedHosts.Prefix;

    [SkippableFact]
    public async Task Hosts_should_form_grow_rejoin_and_move_without_losing_a_write()
    {
        await using BridgedHosts bridge = await BridgedHosts.MakeAsync();
        ServerHosts hosts = bridge.Hosts;
        string disks = bridge.Mount + "/data{1...2}";
        string[] line = [$"http://{Prefix}{{1...3}}{disks}"];
        hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        await bridge.StartAsync(3, line);
        await hosts.PrintsAsync(3, $"waiting for {Prefix}1");
        await bridge.StartAsync(1, line);
        await hosts.PrintsAsync(1, $"waiting for {Prefix}2");
        await bridge.StartAsync(2, line);
        await hosts.ReadyAsync(1, 2, 3);

        var load = LedgerLoad.Of(hosts, output);
        load.Use(hosts.Client(3));
        await load.DuringAsync(async () =>
        {
            await load.AckedAsync(30);
            string token = await hosts.RunAsync("token", Path.Combine(hosts.Data(2), "data2"));
            await bridge.StartAsync(4, [disks, "--join", hosts.Address(3), "--token", token], variables: []);
            await hosts.ReadyAsync(4);
            await load.AckedAsync(30);
        });
        await hosts.SettledAsync(4, nodes: 4);

        // The first host of the list is the one that could found a second cluster.
        await load.DuringAsync(async () =>
        {
            await hosts.WipeAsync(1);
            await bridge.StartAsync(1, line);
            await hosts.ReadyAsync(1);
        });
        await hosts.SettledAsync(1, nodes: 4);

        await load.DuringAsync(async () =>
        {
            await bridge.SetAddressAsync(2, $"{Prefix}22");
            await hosts.PrintsAsync(2, "its new address");
            await load.AckedAsync(10);
        });
        await hosts.SettledAsync(2, nodes: 4);

        // Without the only untouched voter, the quorum and the data must come from the other three.
        await hosts[3].KillAsync();
        await load.WriteAsync(10, hosts.Client(1), hosts.Client(2), hosts.Client(4));
        await load.CheckAsync("after a join, a wipe and a new address");
    }
}
