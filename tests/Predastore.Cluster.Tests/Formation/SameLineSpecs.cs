using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Hosts in network namespaces, each with its own disks at the same paths, and with production timings.</summary>
[Collection(HostInterfaces.Name)]
public sealed class SameLineSpecs(ITestOutputHelper output) : IDisposable
{
    private readonly ServerHosts _hosts = new();
    private readonly Dictionary<int, NetworkNamespace> _spaces = [];

    // RFC 2544 reserves these addresses for tests. They exist only on the bridge.
    private readonly string _bridge = $"predabr{Environment.ProcessId}", _prefix = $"198.18.{Environment.ProcessId % 256}.";

    [SkippableFact]
    public Task Hosts_should_form_grow_rejoin_and_move_without_losing_a_write() => OnBridgeAsync(RunAsync);

    [SkippableFact]
    public Task Leader_that_is_cut_off_should_acknowledge_nothing_and_return() => OnBridgeAsync(async () =>
    {
        foreach (int host in (int[])[1, 2, 3])
            await StartAsync(host, [$"http://{_prefix}{{1...3}}{_hosts.PathOf("mnt/data")}"]);
        await _hosts.ReadyAsync(1, 2, 3);
        int leader = (int)(await _hosts.SettledAsync(1, nodes: 3)).Raft.Leader!;
        using var load = new LedgerLoad(_hosts.PathOf("ledger"), output);
        load.Use(_hosts.Client(1), _hosts.Client(2), _hosts.Client(3));

        await load.DuringAsync(
            () => Links.PartitionSpecs.CutOffAsync(leader, _hosts.Client, isCut => SetCutAsync(leader, isCut)));

        await _hosts.SettledAsync(leader, nodes: 3);
        await load.CheckAsync("after the partition");
    });

    // Packets for a wrong hardware address vanish without an error, and clients still reach every host.
    private Task SetCutAsync(int host, bool isCut) => Task.WhenAll(
        from one in _spaces
        from other in _spaces.Keys
        where (one.Key == host) != (other == host)
        select NetworkNamespace.RunAsync(one.Value.Enter, isCut
            ? $"ip neighbour replace {_hosts.Address(other)} lladdr 02:00:00:00:00:01 dev tests nud permanent"
            : $"ip neighbour delete {_hosts.Address(other)} dev tests"));

    private async Task OnBridgeAsync(Func<Task> test)
    {
        Skip.IfNot(
            await S3dProcess.CanRunAsync(["unshare", "--net", "ip", "link", "add", "probe", "type", "bridge"]),
            "It needs root, iproute2 and network bridges.");
        await NetworkNamespace.RunAsync(
            [], $"ip link add {_bridge} up type bridge; ip address add {_prefix}254/24 dev {_bridge}");
        try
        {
            await test();
        }
        finally
        {
            await NetworkNamespace.RunAsync([], $"ip link delete {_bridge}");
        }
    }

    public void Dispose()
    {
        _hosts.Dispose();
        foreach (NetworkNamespace space in _spaces.Values)
            space.Dispose();
    }

    private async Task RunAsync()
    {
        string disks = _hosts.PathOf("mnt/data{1...2}");
        string[] line = [$"http://{_prefix}{{1...3}}{disks}"];
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        await StartAsync(3, line);
        await _hosts.PrintsAsync(3, $"waiting for {_prefix}1");
        await StartAsync(1, line);
        await _hosts.PrintsAsync(1, $"waiting for {_prefix}2");
        await StartAsync(2, line);
        await _hosts.ReadyAsync(1, 2, 3);

        using var load = new LedgerLoad(_hosts.PathOf("ledger"), output);
        load.Use(_hosts.Client(3));
        await load.DuringAsync(async () =>
        {
            await load.AckedAsync(30);
            string token = await _hosts.RunAsync("token", Path.Combine(_hosts.Data(2), "data2"));
            await StartAsync(4, [disks, "--join", _hosts.Address(3), "--token", token], variables: []);
            await _hosts.ReadyAsync(4);
            await load.AckedAsync(30);
        });
        await _hosts.SettledAsync(4, nodes: 4);

        // The first host of the list is the one that could found a second cluster.
        await load.DuringAsync(async () =>
        {
            await _hosts.WipeAsync(1);
            await StartAsync(1, line);
            await _hosts.ReadyAsync(1);
        });
        await _hosts.SettledAsync(1, nodes: 4);

        await load.DuringAsync(async () =>
        {
            await SetAddressAsync(2, $"{_prefix}22");
            await _hosts.PrintsAsync(2, "its new address");
            await load.AckedAsync(10);
        });
        await _hosts.SettledAsync(2, nodes: 4);

        // Without the only untouched voter, the quorum and the data must come from the other three.
        await _hosts[3].KillAsync();
        load.Use(_hosts.Client(1), _hosts.Client(2), _hosts.Client(4));
        await load.DuringAsync(() => load.AckedAsync(10));
        await load.CheckAsync("after a join, a wipe and a new address");
    }

    private Task SetAddressAsync(int host, string address) => NetworkNamespace.RunAsync(
        _spaces[host].Enter, $"ip address flush dev tests; ip address add {_hosts.Addresses[host] = address}/24 dev tests");

    private async Task StartAsync(int host, string[] words, Dictionary<string, string>? variables = null)
    {
        if (!_spaces.TryGetValue(host, out NetworkNamespace? space))
        {
            _spaces[host] = space = await NetworkNamespace.OnBridgeAsync(_bridge);
            await SetAddressAsync(host, $"{_prefix}{host}");
        }

        const string Mount = "mkdir -p \"$0\" \"$1\"; mount --bind \"$0\" \"$1\"; shift; exec \"$@\"";
        _hosts.Start(
            host, words, variables,
            [.. space.Enter, "unshare", "--mount", "sh", "-ec", Mount, _hosts.Data(host), _hosts.PathOf("mnt")]);
    }
}
