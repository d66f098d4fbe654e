using System.Diagnostics;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// A network namespace that has the addresses of one cluster. The tests reach it over a pair of virtual devices, and it reaches
/// nothing else. It ends with its nodes and with this process, however that ends. It needs root and the program <c>ip</c>.
/// </summary>
public sealed class NetworkNamespace : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    // It waits for the end of its input.
    private readonly Process _holder = Process.Start(
        new ProcessStartInfo("unshare", ["--net", "sh", "-c", "echo made; exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

    private readonly string _prefix;

    private NetworkNamespace(string prefix) => _prefix = prefix;

    /// <summary>Runs the program that follows in the namespace.</summary>
    public IReadOnlyList<string> Enter => ["nsenter", "--target", $"{_holder.Id}", "--net"];

    private string Device => $"preda{_holder.Id}";

    public static async Task<NetworkNamespace> MakeAsync(LoopbackNetwork network, int nodes)
    {
        var made = new NetworkNamespace(network.Prefix);
        try
        {
            await made.ConnectAsync(nodes);
            return made;
        }
        catch
        {
            made.Dispose();
            throw;
        }
    }

    /// <summary>A namespace that only its own processes reach.</summary>
    public static async Task<NetworkNamespace> IsolatedAsync()
    {
        var made = new NetworkNamespace("");
        await made.AddDeviceAsync();
        await RunAsync(made.Enter, "ip link set lo up");
        return made;
    }

    /// <summary>A namespace for one host, whose device <c>tests</c> is attached to a bridge.</summary>
    public static async Task<NetworkNamespace> OnBridgeAsync(string bridge)
    {
        var made = new NetworkNamespace("");
        await made.AddDeviceAsync();
        await RunAsync([], $"ip link set {made.Device} master {bridge} up");
        await RunAsync(made.Enter, "ip link set lo up; ip link set tests up");
        return made;
    }

    /// <summary>Moves a device into this namespace, and sends all packets for another namespace through it.</summary>
    public async Task RouteAsync(string device, NetworkNamespace to)
    {
        await RunAsync([], $"ip link set {device} netns {_holder.Id}");
        await RunAsync(Enter, $"ip link set {device} up; ip route add {to._prefix}0/24 dev {device} src {_prefix}1");
    }

    public void Dispose()
    {
        // The kernel keeps a namespace, and so its devices, until its last connection has timed out.
        using (Process delete = Process.Start(
            new ProcessStartInfo("ip", ["link", "delete", Device]) { RedirectStandardError = true })!)
        {
            delete.WaitForExit(Limit);
        }

        _holder.StandardInput.Close();
        _holder.WaitForExit(Limit);
        _holder.Dispose();
    }

    private async Task AddDeviceAsync()
    {
        Assert.True(
            await _holder.StandardOutput.ReadLineAsync().WaitAsync(Limit) == "made",
            "No network namespace can be made. Run the test as root.");
        await RunAsync([], $"ip link add {Device} type veth peer name tests netns {_holder.Id}");
    }

    // The kernel carries addresses below 127.0.0.0/8 over other devices only with route_localnet.
    private async Task ConnectAsync(int nodes)
    {
        await AddDeviceAsync();
        await RunAsync([], $"""
            echo 1 > /proc/sys/net/ipv4/conf/{Device}/route_localnet
            ip address add {_prefix}254/32 dev {Device} scope global
            ip link set {Device} up
            ip route add table local {_prefix}0/24 dev {Device} src {_prefix}254
            """);
        await RunAsync(Enter, $"""
            echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet
            ip link set lo up
            ip address del 127.0.0.1/8 dev lo
            ip address add 127.0.0.1/32 dev lo
            for node in $(seq {nodes}); do ip address add {_prefix}$node/24 dev tests scope global; done
            ip link set tests up
            """);
    }

    public static async Task RunAsync(IReadOnlyList<string> prefix, string script)
        => (await ExternalProgram.RunAsync([.. prefix, "sh", "-ec", script])).Require();
}
