using System.Net;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>Runs every command of docs/guides/failover.md against two real stores, and checks the output shown.</summary>
public sealed partial class FailoverGuideSpecs(ITestOutputHelper output)
{
    private const string Bucket = "photos";

    [Fact]
    public Task Commands_of_the_guide_should_fail_over_and_back_without_loss()
        => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
        {
            (Site main, Site dr) = (sites.Here, sites.There);
            using var page = new PageRunner("guides/failover.md", output);
            await main.BucketAsync(Bucket);
            await main.S3.WriteAsync(Bucket, "replicated", "first");
            await SetUpAsync(page, main, dr);

            await page.RunAsync("site switchover $MAIN");
            await RequirePrimaryAsync(dr, standby: main);
            await page.RunAsync("site switchover $DR");
            await RequirePrimaryAsync(main, standby: dr);
            await TwoSites.CaughtUpAsync(dr);

            // The primary acknowledges a write that it never replicates, and fails.
            await main.AdminAsync("replication pause");
            await main.S3.WriteAsync(Bucket, "unsent", "second");
            await main.KillAsync();
            await page.RunAsync("site failover $DR");
            await page.RepeatAsync("site status $DR");
            Assert.Equal(("first", null), (await dr.S3.TextAsync(Bucket, "replicated"), await dr.S3.TextAsync(Bucket, "unsent")));
            await dr.S3.WriteAsync(Bucket, "after the failover", "third");

            await main.StartAsync();
            await page.RunAsync("site rejoin $DR");
            await page.RunAsync("site switchover $DR");
            await RequirePrimaryAsync(main, standby: dr);
            Assert.Equal("second", await main.S3.TextAsync(Bucket, "unsent"));
            Assert.Equal("third", await main.S3.TextAsync(Bucket, "after the failover"));
            page.AssertComplete();
        });

    private static async Task SetUpAsync(PageRunner page, Site main, Site dr)
    {
        foreach ((string name, Site site) in new[] { ("main", main), ("dr", dr) })
        {
            page.Replacements[$"https://{name}.example.com:9000"] = site.Address;
            File.Copy(site.Cluster.Files.CaFile, Path.Combine(page.Shell.Folder, $"{name}-ca.pem"));
        }

        await page.TypeAsync(
            $"export AWS_ACCESS_KEY_ID='{ClusterFolder.AccessKeyId}' AWS_SECRET_ACCESS_KEY='{ClusterFolder.SecretAccessKey}' "
            + $"AWS_DEFAULT_REGION={ClusterFolder.Region}");
        await page.RunAsync("MAIN=");
        Match key = IssuedKey().Match(await page.RunAsync("remote accept"));
        Assert.True(key.Success, "remote accept printed no key id and secret");
        await File.WriteAllTextAsync(Path.Combine(page.Shell.Folder, "site.secret"), key.Groups["secret"].Value);
        page.Replacements["LINK-..."] = key.Groups["id"].Value;
        await page.RunAsync("site join");
        await page.RepeatAsync("site status $MAIN");
    }

    private static async Task RequirePrimaryAsync(Site primary, Site standby)
    {
        Assert.Equal(HttpStatusCode.OK, (await primary.Lean.PutAsync(Bucket, "probe", "")).Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await standby.Lean.PutAsync(Bucket, "probe", "")).Status);
    }

    [GeneratedRegex(@"(?<id>LINK-\S+).*?[Ss]ecret:? +(?<secret>\S{20,})", RegexOptions.Singleline)]
    private static partial Regex IssuedKey();
}
