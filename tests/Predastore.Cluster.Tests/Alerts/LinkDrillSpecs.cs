using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>The drill for the network between hosts, and between sites.</summary>
[Collection(HostInterfaces.Name)]
public sealed class LinkDrillSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public Task Closed_port_should_send_one_message()
        => ServerHosts.RunAsync(ClusterShape.Three with { Isolated = true, Hocon = Pager.Hocon }, output, async hosts =>
        {
            Pager pager = await Pager.ConnectAsync(hosts, output);
            int leader = await hosts.LeaderAsync(), victim = (leader % 3) + 1;
            hosts.AllowRetries();
            await NetworkNamespace.RunAsync(hosts.Namespace!.Enter, $$"""
                nft add table ip drill
                nft add chain ip drill in '{ type filter hook input priority 0; }'
                nft add rule ip drill in ip daddr {{hosts.Address(victim)}} th dport 9991 drop
                """);

            string message = await pager.StartedAsync("link-broken", hosts.Address(victim), leader);
            GroupCollection port = Regex.Match(message, @"\(([\d.]+):(\d+)\)").Groups;
            await NetworkNamespace.RunAsync(
                hosts.Namespace.Enter, $"nft insert rule ip drill in ip daddr {port[1]} th dport {port[2]} accept");
            await pager.EndedAsync("link-broken");
        });

    [SkippableFact]
    public Task Stalled_standby_should_send_one_message()
        => TwoSites.RunAsync(ClusterShape.One with { Hocon = Pager.Hocon }, output, async sites =>
        {
            await sites.Here.BucketAsync("photos");
            await sites.JoinAsync();
            Pager pager = await Pager.ConnectAsync(sites.Here.Cluster, output);
            await sites.There.KillAsync();
            await sites.Here.S3.WriteAsync("photos", "waits", "for the standby");

            Assert.Contains("Start the other site", await pager.StartedAsync("standby-stalled", "site dr"));
            await sites.There.StartAsync();
            await pager.EndedAsync("standby-stalled");
            Assert.Equal("for the standby", await sites.There.S3.TextAsync("photos", "waits"));
        });
}
