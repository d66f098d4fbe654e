using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>docs/tutorials/three-nodes.md, as its reader types it.</summary>
public sealed class ClusterTutorialSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Commands_should_print_what_the_page_shows()
    {
        using var network = LoopbackNetwork.Claim();
        using var page = new PageRunner("tutorials/three-nodes.md", output);
        await page.RequireAwsCliAsync();
        page.Replacements["127.0.0.1"] = network.Host(1);
        page.Varying.Add(@"leader is node \d");

        await page.RunAsync("start_node 1");
        await page.RunAsync("confirm-saved");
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
