using System.Net;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>Each failure of a host sends one message. What the message says ends it, and a second message reports that.</summary>
public sealed class HostDrillSpecs(ITestOutputHelper output)
{
    private static readonly ClusterShape Three = ClusterShape.Three with { Hocon = Pager.Hocon };

    [SkippableFact]
    public Task Dead_leader_and_lost_quorum_should_each_send_one_message() => ServerHosts.RunAsync(Three, output, async hosts =>
    {
        Pager pager = await Pager.ConnectAsync(hosts, output);
        int dead = await hosts.LeaderAsync(), other = (dead % 3) + 1;
        await hosts.KillAsync(dead);
        await StartNamedAsync(hosts, await pager.StartedAsync("host-offline", hosts.Address(dead), other));
        await pager.EndedAsync("host-offline");

        // After a power failure, only one host returns.
        await hosts.KillAllAsync();
        hosts.StartNode(3);
        await StartNamedAsync(hosts, await pager.StartedAsync("quorum-lost", hosts.Address(1), host: 3));
        await pager.EndedAsync("quorum-lost");
    });

    // The two have a quorum, but too few disks to become ready.
    [SkippableFact]
    public Task Host_that_starts_with_only_a_witness_should_report_the_other_host() => ServerHosts.RunAsync(
        Three with { Data = 1, HasFile = true, FirstStorageNode = 2 }, output, async hosts =>
        {
            Pager pager = await Pager.ConnectAsync(hosts, output);
            await hosts.KillAllAsync();
            hosts.StartNode(1);
            hosts.StartNode(2);
            await StartNamedAsync(hosts, await pager.StartedAsync("host-offline", hosts.Address(3), host: 2));
            await pager.EndedAsync("host-offline");
        });

    // With the real delay, which is what a restart must fit into.
    [SkippableFact]
    public Task Rolling_restart_should_send_nothing() => ServerHosts.RunAsync(ClusterShape.Three, output, async hosts =>
    {
        Pager pager = await Pager.ConnectAsync(hosts, output);
        foreach (int node in hosts.Nodes)
        {
            await hosts.WaitStoppableAsync(node, HttpStatusCode.OK);
            await hosts.StopAsync(node);

            // The watching node must see the restart, or the test would prove nothing.
            await Wait.UntilAsync(
                async () => (await hosts.Admin.TryAdminAsync("problem", "history", "--all")).Output.Contains(hosts.Address(node)),
                ServerHosts.Limit, "the record of the offline host");
            await hosts.StartAllAsync();
        }

        await pager.RequireQuietAsync();
    });

    // The sender is not named as a host to start.
    private static Task StartNamedAsync(ServerHosts hosts, string message)
    {
        Assert.Contains("Start s3d on", message);
        foreach (int node in hosts.Nodes.Where(node => Regex.IsMatch(message.Split('\n')[0], $@"{hosts.Address(node)}\b")))
            hosts.StartNode(node);
        return hosts.WaitReadyAsync();
    }
}
