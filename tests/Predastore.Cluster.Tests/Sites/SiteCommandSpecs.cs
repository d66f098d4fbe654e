using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>The commands of a standby site, on two real stores of one node. It is short enough for every run.</summary>
public sealed class SiteCommandSpecs(ITestOutputHelper output)
{
    private const string Bucket = "everything", Differs = "differ in: root key " + ClusterFolder.AccessKeyId;

    private readonly Dictionary<string, string> _written = [];

    [Fact]
    [Trait("Tier", "Gate")]
    public Task Join_switch_promote_and_rejoin_should_keep_every_object()
        => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
        {
            (Site east, Site west) = (sites.Here, sites.There);
            await east.BucketAsync(Bucket);
            await WriteAsync(east, "before the join");
            await sites.JoinAsync();
            await RequireAllAsync(west);
            await RequireReadOnlyAsync(west);

            await WriteAsync(east, "before the switch");
            await east.AdminAsync("site switch");
            await RequireAllAsync(west);
            await RequireReadOnlyAsync(east);
            await WriteAsync(west, "after the switch");
            await TwoSites.CaughtUpAsync(east);
            await RequireAllAsync(east);

            // The primary acknowledges a write that never leaves it, and dies.
            await west.AdminAsync("replication pause");
            await west.S3.WriteAsync(Bucket, "unsent", "of the lost primary");
            await west.KillAsync();
            await east.AdminAsync("site promote --yes");
            await RequireAllAsync(east);
            Assert.Null(await east.S3.TextAsync(Bucket, "unsent"));
            await WriteAsync(east, "after the promotion");

            await west.StartAsync();
            await RequireReadOnlyAsync(west);
            JsonNode report = await east.JsonAsync("site rejoin");
            Assert.Equal(1, (long)report["merged"]!);
            _written["unsent"] = "of the lost primary";
            await TwoSites.CaughtUpAsync(west);
            await RequireAllAsync(east);
            Assert.Equal(_written.Count, await StoreComparison.RequireSameAsync(east.S3, west.S3, Bucket));

            await ChangeRootPasswordAsync(east, west);
        });

    private static async Task RequireReadOnlyAsync(Site site)
        => Assert.Equal(HttpStatusCode.ServiceUnavailable, (await site.Lean.PutAsync(Bucket, "refused", "")).Status);

    private static async Task ChangeRootPasswordAsync(Site primary, Site standby)
    {
        await standby.KillAsync();
        standby.Cluster.Variables["S3D_ROOT_PASSWORD"] = "a-new-root-password";
        standby.Cluster.StartNode(1);
        foreach (Site site in (Site[])[standby, primary])
        {
            await site.WaitAsync("site status", json => $"{json["warnings"]}".Contains(Differs));
            Administrator admin = site.Cluster.Admin;
            Assert.Contains(Differs, (await admin.TryAsync(["status", "--json", .. admin.Target])).Output);
        }

        await TwoSites.CaughtUpAsync(standby);
        Assert.Contains(Differs, (await primary.TryAsync("site switch")).Error);
        await primary.KillAsync();
        CommandResult unconfirmed = await standby.TryAsync("site promote");
        Assert.Contains(Differs, unconfirmed.Output + unconfirmed.Error);
        Assert.Equal("standby", (string?)(await standby.JsonAsync("site status"))["role"]);
    }

    // Large enough for shards.
    private Task<PutObjectResponse> WriteAsync(Site site, string key)
        => site.S3.WriteAsync(Bucket, key, _written[key] = string.Concat(Enumerable.Repeat(key, 20_000)));

    private async Task RequireAllAsync(Site site)
    {
        foreach ((string key, string text) in _written)
            Assert.Equal(text, await site.S3.TextAsync(Bucket, key));
    }
}
