using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>The primary site dies under load, and comes back. SITES_CHANGES is the size.</summary>
[Collection(Alone.Name)]
public sealed class FailoverSpecs(ITestOutputHelper output)
{
    private const string Bucket = "everything", Plain = "plain";

    private static readonly int Changes = TestVariables.Number("SITES_CHANGES", 1000);

    private readonly int _seed = new ChaosOptions().Seed;

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Promotion_should_be_quick_and_lack_nothing_from_before_its_time()
        => TwoSites.RunAsync(output, sites => FailAsync(sites, () => Task.CompletedTask, () => Task.CompletedTask));

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Rejoin_should_account_for_every_write() => TwoSites.RunAsync(output, async sites =>
    {
        (Site old, Site now) = (sites.Here, sites.There);
        (string Id, string Secret) key = ("", "");
        (Acknowledged acknowledged, DateTimeOffset until) = await FailAsync(
            sites,
            async () =>
            {
                await old.BucketAsync(Plain, versioned: false);
                await Task.WhenAll(old.S3.WriteAsync(Plain, "both", "first"), old.S3.WriteAsync(Plain, "deleted", "first"));
                key = await old.UserAsync("ann", "s3:GetObject", "*");
            },
            async () =>
            {
                await old.S3.WriteAsync(Plain, "both", "of the old primary");
                await old.S3.WriteAsync(Plain, "unsent", "of the old primary");
                await old.S3.DeleteObjectAsync(Plain, "deleted");
                await old.Cluster.Admin.IdentityAsync("DeleteAccessKey", ("UserName", "ann"), ("AccessKeyId", key.Id));
            });
        await now.S3.WriteAsync(Plain, "both", "of the new primary");
        var later = new Acknowledged(Bucket, _seed + 1);
        await new Writers(8, number => later.StepAsync(now.Lean, number), steps: Changes / 4).Ended;
        (int lacked, int kept) = await acknowledged.RequireAsync(now, until, until);

        sites.Line.Mend();
        await old.StartAsync();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await old.Lean.PutAsync(Bucket, "refused", "")).Status);
        long started = Stopwatch.GetTimestamp();
        JsonObject account = (await now.JsonAsync("site rejoin")).AsObject();
        double seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        string notes = $"{account["notes"]}";
        account.Remove("notes");
        sites.Say($"rejoin: the new primary lacked {lacked} writes and {kept} deletions. After {seconds:0.0} s: "
            + $"{account.ToJsonString()}");

        // The writes of the old primary are merged, and its deletions that had not arrived are undone.
        await TwoSites.CaughtUpAsync(old);
        Assert.Equal((0, kept), await acknowledged.RequireAsync(now, DateTimeOffset.MaxValue, until));
        await later.RequireAllAsync(now);
        await StoreComparison.RequireSameAsync(now.S3, old.S3, Bucket);
        await StoreComparison.RequireSameAsync(now.S3, old.S3, Plain, hasVersions: false);
        Assert.True(
            lacked > 0 && (long)account["merged"]! > lacked && (long)account["undone"]! > kept, "the account is too short");
        Assert.Equal("of the new primary", await now.S3.TextAsync(Plain, "both"));
        Assert.Equal("of the old primary", await now.S3.TextAsync(Plain, "unsent"));
        Assert.Equal("first", await now.S3.TextAsync(Plain, "deleted"));
        string found = Assert.Single(
            (await now.S3.ListBucketsAsync()).Buckets.Select(one => one.BucketName).Except([Bucket, Plain]));
        Assert.Equal(
            "of the old primary", await now.S3.TextAsync(found, Assert.Single((await now.VersionsAsync(found)).Values).Key));
        Assert.Contains(key.Id, notes, StringComparison.Ordinal);

        await now.AdminAsync("site switch");
        await old.S3.WriteAsync(Bucket, "home again", "taken");

        await old.AdminAsync("site leave --yes");
        string audit = await old.AdminAsync("audit --json") + await now.AdminAsync("audit --json");
        Assert.All(
            ["join", "promote", "rejoin", "switch", "leave"],
            verb => Assert.Contains($"admin site/{verb}", audit, StringComparison.Ordinal));
    });

    // The line breaks first, so the primary acknowledges changes that never leave it.
    private async Task<(Acknowledged, DateTimeOffset Until)> FailAsync(
        TwoSites sites, Func<Task> whileJoined, Func<Task> whileCut)
    {
        (Site primary, Site standby) = (sites.Here, sites.There);
        await sites.JoinAsync();
        await primary.BucketAsync(Bucket);
        await whileJoined();
        var acknowledged = new Acknowledged(Bucket, _seed);
        DateTimeOffset cut;
        await using (var writers = new Writers(16, number => acknowledged.StepAsync(primary.Lean, number), perSecond: 300))
        {
            await DoneAsync(Changes / 2);
            await TwoSites.CaughtUpAsync(standby);
            await DoneAsync(Changes / 4);
            cut = DateTimeOffset.UtcNow;
            sites.Line.Cut();
            await whileCut();
            await DoneAsync(Changes / 4);
            await primary.KillAsync();

            Task DoneAsync(int more)
            {
                long wanted = writers.Done + more;
                return Wait.UntilAsync(() => writers.Done >= wanted, Site.Limit, "the load");
            }
        }

        var until = (DateTimeOffset)(await standby.JsonAsync("site status"))["completeUntil"]!;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await standby.Lean.PutAsync(Bucket, "refused", "")).Status);
        long started = Stopwatch.GetTimestamp();
        await standby.AdminAsync("site promote --yes");
        await Wait.UntilAsync(async () => (await standby.Lean.PutAsync(Bucket, "taken", "")).IsOk, Site.Limit, "a write");
        double seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        (int lacks, int keeps) = await acknowledged.RequireAsync(standby, until, until);
        sites.Say($"promote: seed {_seed}. The first write was taken after {seconds:0.0} s. The standby was complete until "
            + $"{(cut - until).TotalSeconds:0.0} s before the line broke, and lacks nothing from before. Of {acknowledged.Count} "
            + $"acknowledged changes it lacks {lacks} later writes and {keeps} later deletions");
        SpeedGoal.Within(10, seconds, "the first write after the promotion");
        return (acknowledged, until);
    }
}
