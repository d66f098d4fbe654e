using System.Net;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>Real clusters that replicate, after one of them was rolled back or damaged.</summary>
public sealed class SiteRecoverySpecs(ITestOutputHelper output)
{
    private const string Bucket = "photos";

    [Fact]
    public Task Resend_should_repair_unreadable_replicas() => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
    {
        await sites.ConnectAsync($"--bucket {Bucket}", "--allow", $"{TwoSites.Account}:{Bucket}");
        await Task.WhenAll(sites.Here.BucketAsync(Bucket), sites.There.BucketAsync(Bucket));
        await TwoSites.RuleAsync(sites.Here.S3, Bucket);
        await DamageAndResendAsync(sites.Here, sites.There);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Target_that_gets_a_new_key_after_a_rollback_should_get_what_it_has_lost(bool isStandby)
        => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
        {
            (Site source, Site target) = (sites.Here, sites.There);
            await (isStandby ? sites.JoinAsync() : sites.LinkAsync(Bucket));
            if (isStandby)
                await source.BucketAsync(Bucket);
            await source.S3.WriteAsync(Bucket, "kept", "text");
            await source.DrainAsync();
            await RollBackAsync(target, async () =>
            {
                await ReplaceKeyAsync();
                await source.S3.WriteAsync(Bucket, "lost", "text");
                await source.DrainAsync();
            });
            Assert.Single(await target.VersionsAsync(Bucket));

            await ReplaceKeyAsync();
            await (isStandby ? TwoSites.CaughtUpAsync(target) : source.DrainAsync());
            Assert.Equal(2, await StoreComparison.RequireSameAsync(source.S3, target.S3, Bucket));

            async Task ReplaceKeyAsync()
            {
                await target.AdminAsync("remote revoke --name main");
                await sites.ConnectAsync(isStandby ? "--site" : $"--bucket {Bucket} --deletes");
            }
        });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Sites_of_three_nodes_should_recover_from_a_rollback_of_each()
    {
        return TwoSites.RunAsync(ClusterShape.Three, output, async sites =>
        {
            (Site first, Site second) = (sites.Here, sites.There);
            await sites.JoinAsync();
            await first.BucketAsync(Bucket, versioned: false);
            await DamageAndResendAsync(first, second);
            string health = new Uri((string)(await first.JsonAsync("site status"))["healthCheck"]!).PathAndQuery;

            await RollBackAsync(first, first, second, deleted: "whole");
            await first.S3.WriteAsync(Bucket, "after the rollback", "text");
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await HealthAsync(first));
            await second.AdminAsync("site promote --yes");
            await second.AdminAsync("site rejoin");
            await TwoSites.CaughtUpAsync(first);
            Assert.Equal(HttpStatusCode.OK, await HealthAsync(second));

            await RollBackAsync(first, second, first, deleted: "parts");
            Assert.NotEqual(0, (await second.TryAsync("site switch")).ExitCode);
            await second.WaitAsync(
                "site status", json => $"{json["warnings"]}".Contains("site rejoin", StringComparison.Ordinal));
            await second.AdminAsync("site rejoin");
            await TwoSites.CaughtUpAsync(first);
            await second.AdminAsync("site switch");
            Assert.Equal(
                ["after the rollback", "instead of parts", "instead of whole"],
                (await first.VersionsAsync(Bucket)).Values.Select(one => one.Key).Order(StringComparer.Ordinal));
            await StoreComparison.RequireSameAsync(first.S3, second.S3, Bucket);

            async Task<HttpStatusCode> HealthAsync(Site site)
            {
                using HttpResponseMessage response = await site.Cluster.Http().GetAsync(new Uri(site.Address + health));
                return response.StatusCode;
            }
        });
    }

    private static Task RollBackAsync(Site site, Site primary, Site standby, string deleted) => RollBackAsync(site, async () =>
    {
        await primary.S3.DeleteObjectAsync(Bucket, deleted);
        await primary.S3.WriteAsync(Bucket, $"instead of {deleted}", "text");
        await TwoSites.CaughtUpAsync(standby);
    });

    private static async Task RollBackAsync(Site site, Func<Task> afterSnapshot)
    {
        string[] nodes = [.. site.Cluster.Nodes.Select(site.Cluster.Files.NodeFolder)];
        await site.KillAsync();
        Array.ForEach(nodes, node => TemporaryFolder.Copy(node, node + "-snapshot"));
        await site.StartAsync();
        await afterSnapshot();
        await site.KillAsync();
        foreach (string node in nodes)
        {
            Directory.Delete(node, recursive: true);
            Directory.Move(node + "-snapshot", node);
        }

        await site.StartAsync();
    }

    private static async Task DamageAndResendAsync(Site source, Site target)
    {
        await source.S3.WriteAsync(Bucket, "whole", Noise.Text(300_000));
        await source.S3.InPartsAsync(Bucket, "parts", [1, 2]);
        await source.DrainAsync();
        foreach (LiveExtent extent in target.Cluster.Nodes.Select(target.Cluster.Files.StorageFolder).SelectMany(LiveExtents.Of))
            extent.Flip(extent.FragmentAt(0) + 100);
        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            using GetObjectResponse response = await target.Cluster.OnceClient()
                .GetObjectAsync(Bucket, "whole");
            await response.ResponseStream.CopyToAsync(Stream.Null);
        });

        await source.AdminAsync("replication resend");
        await source.WaitAsync("replication status", json => json["outgoing"]![0]!["comparing"] is null);
        await source.DrainAsync();
        Assert.Equal(2, await StoreComparison.RequireSameAsync(source.S3, target.S3, Bucket));
    }
}
