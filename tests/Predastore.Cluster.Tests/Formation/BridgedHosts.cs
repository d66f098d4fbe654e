using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>
/// Hosts in network namespaces on one bridge, each with its own disks below the same path, and production timings.
/// </summary>
internal sealed class BridgedHosts : IAsyncDisposable
{
    // RFC 2544 reserves these addresses for tests. They exist only on the bridge.
    public static readonly string Prefix = PrefixOf(0);

    private readonly ConcurrentDictionary<int, NetworkNamespace> _spaces = [];
    private readonly string _prefix, _bridge;

    private BridgedHosts(int network) => (_prefix, _bridge) = (PrefixOf(network), $"pb{Environment.ProcessId}-{network}");

    public ServerHosts Hosts { get; } = new();

    /// <summary>Where every host finds its disks.</summary>
    public string Mount => Hosts.PathOf("mnt");

    /// <summary>Its test belongs in the collection <see cref="HostInterfaces"/>, or in a namespace of its own.</summary>
    /// <param name="network">Tells apart the bridges of one process. The first has the addresses of <see cref="Prefix"/>.</param>
    public static async Task<BridgedHosts> MakeAsync(int network = 0)
    {
        Skip.IfNot(
            await S3dProcess.CanRunAsync(["unshare", "--net", "sh", "-ec", "ip link add probe type bridge; nft add table probe"]),
            "It needs root, iproute2, nftables and network bridges.");
        var made = new BridgedHosts(network);
        await NetworkNamespace.RunAsync(
            [], $"ip link add {made._bridge} up type bridge; ip address add {made.Address(254)}/24 dev {made._bridge}");
        return made;
    }

    /// <summary>The first address of a host.</summary>
    public string Address(int host) => _prefix + host;

    /// <summary>The command prefix that runs a program in the namespace of a host.</summary>
    public async Task<IReadOnlyList<string>> EnterAsync(int host)
    {
        if (!_spaces.TryGetValue(host, out NetworkNamespace? space))
        {
            _spaces[host] = space = await NetworkNamespace.OnBridgeAsync(_bridge);
            await SetAddressAsync(host, Address(host));
        }

        return space.Enter;
    }

    public async Task StartAsync(int host, string[] words, Dictionary<string, string>? variables = null)
    {
        IReadOnlyList<string> enter = await EnterAsync(host);
        const string Bind = "mkdir -p \"$0\" \"$1\"; mount --bind \"$0\" \"$1\"; shift; exec \"$@\"";
        Hosts.Start(host, words, variables, [.. enter, "unshare", "--mount", "sh", "-ec", Bind, Hosts.Data(host), Mount]);
    }

    public Task SetAddressAsync(int host, string address) => NetworkNamespace.RunAsync(
        _spaces[host].Enter, $"ip address flush dev tests; ip address add {Hosts.Addresses[host] = address}/24 dev tests");

    /// <summary>
    /// Drops packets between hosts as they arrive, so that the sender gets no error. Clients still reach every host.
    /// </summary>
    /// <param name="matches">The nftables expressions for the packets from one host to another. An empty one matches all.</param>
    public Task DropAsync(Func<int, int, IEnumerable<string>> matches) => Task.WhenAll(_spaces.Select(to =>
    {
        IEnumerable<string> rules =
            from sender in _spaces.Keys
            where sender != to.Key
            from match in matches(sender, to.Key)
            select $"ip saddr {Hosts.Address(sender)} {match} drop;";
        string chain = $"chain input {{ type filter hook input priority 0; {string.Concat(rules)} }}";
        return NetworkNamespace.RunAsync(to.Value.Enter, $"nft 'flush ruleset; table ip faults {{ {chain}; }}'");
    }));

    public Task RepairAsync() => DropAsync((_, _) => []);

    public async ValueTask DisposeAsync()
    {
        try
        {
            Hosts.Dispose();
        }
        finally
        {
            foreach (NetworkNamespace space in _spaces.Values)
                space.Dispose();
            await NetworkNamespace.RunAsync([], $"ip link delete {_bridge}");
        }
    }

    private static string PrefixOf(int network) => $"198.18.{(Environment.ProcessId + network) % 256}.";
}
