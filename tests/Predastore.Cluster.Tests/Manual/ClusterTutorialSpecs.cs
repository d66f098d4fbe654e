using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>docs/cluster-tutorial.md, as its reader types it.</summary>
public sealed class ClusterTutorialSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Commands_should_print_what_the_page_shows()
    {
        using var network = LoopbackNetwork.Claim();
        using var page = new PageRunner("cluster-tutorial.md", output);
        await page.RequireAwsCliAsync();
        for (int node = 1; node <= 3; node++)
            page.Replacements[$"127.0.0.1{node}"] = network.Host(node);
        page.Varying.Add(@"leader is node \d");

        await page.RunAsync("s3d setup");
        // QUIC binds its port on all addresses, so other tests would collide with the default data ports.
        string ports = string.Concat(Enumerable.Range(1, 3).Select(node => $"s/= {9990 + node}$/= {network.DataPort(node)}/;"));
        await page.TypeAsync($"sed -i '{ports}' cluster/cluster.toml");
        await page.RunAsync("start_node 1");
        await page.RunAsync("aws s3 mb");
        await page.RepeatAsync("s3d status");

        await page.RunAsync("kill -9");
        await page.RepeatAsync("s3d status");
        await page.RunAsync("cmp");

        await page.RunAsync("start_node 3");
        await page.RepeatAsync("s3d status");
        await page.RepeatAsync("fsck");

        await page.RunAsync("kill");
        page.AssertComplete();
    }
}
