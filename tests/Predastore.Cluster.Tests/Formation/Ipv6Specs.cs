using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Hosts that know each other only by IPv6 addresses, in several spellings, and by ports of their choice.</summary>
[Collection(HostInterfaces.Name)]
public sealed class Ipv6Specs
{
    [SkippableFact]
    public async Task Hosts_should_form_join_and_change_their_ports()
    {
        Skip.IfNot(
            await S3dProcess.CanRunAsync(["unshare", "--net", "ip", "address", "add", "fd77::1/128", "dev", "lo"]),
            "It needs root, iproute2 and IPv6.");
        using NetworkNamespace space = await NetworkNamespace.IsolatedAsync();
        await NetworkNamespace.RunAsync(space.Enter, "for n in 1 2 3; do ip address add fd77::$n/128 dev lo nodad; done");
        using var hosts = new ServerHosts();
        hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        string[] list = [$"http://[FD77:0::1]{hosts.Data(1)}", $"http://[fd77::0002]{hosts.Data(2)}", "--peer-port", "7000"];
        Start(1, list);
        Start(2, list);
        await hosts.ReadyAsync(1, 2);
        Assert.Contains("http://[fd77::1]:9000", hosts[1].Tail);
        Assert.Contains("--join \"[fd77::1]:7000\"", (await S3dProcess.RunAsync(["token", hosts.Data(1)])).Error);

        Start(3, hosts.Data(3), "--join", "[fd77::1]:7000", "--advertise", "[fd77::03]", "--data-port", "7102");
        await hosts.ReadyAsync(3);
        await VotesAsync("[fd77::3]:6660");

        await hosts.StopAsync(3);
        Start(3, hosts.Data(3), "--peer-port", "7100");
        await hosts.ReadyAsync(3);
        await VotesAsync("[fd77::3]:7100");

        void Start(int host, params string[] words)
            => hosts.Start(host, [.. words, "--address", $"[fd77:0:0::{host}]:9000", "--stop-grace", "0"], prefix: space.Enter);

        Task VotesAsync(string address)
        {
            string[] words = ["status", "--json", "--endpoint", "http://[fd77::1]:9000", "--allow-http"];
            CommandResult? status = null;
            return Poll.UntilAsync(
                async () => (status = await S3dProcess.RunAsync(words, hosts.Variables, space.Enter)).Output.Contains(address)
                    && status.Output.Contains("\"votersReachable\": 3"),
                TimeSpan.FromMinutes(2), () => $"a third voter at {address}: {status}", TimeSpan.FromSeconds(2));
        }
    }
}
