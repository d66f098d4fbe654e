using System.Diagnostics;
using System.Net;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>A primary site and its standby. SITES_BACKLOG and SITES_SWITCHES are the sizes.</summary>
[Collection(Alone.Name)]
public sealed class StandbySpecs(ITestOutputHelper output)
{
    private const string Bucket = "everything";

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Revoked_key_should_fail_at_the_standby_ahead_of_all_waiting_objects() => TwoSites.RunAsync(output, async sites =>
    {
        (Site primary, Site standby) = (sites.Here, sites.There);
        int backlog = TestVariables.Number("SITES_BACKLOG", 20_000);
        await sites.JoinAsync();
        await primary.BucketAsync(Bucket);
        await primary.S3.WriteAsync(Bucket, "probe", "readable");
        List<(string Name, string Id, string Secret)> users = [];
        foreach (string name in Enumerable.Range(1, 5).Select(number => $"user{number}"))
        {
            (string id, string secret) = await primary.UserAsync(name, "s3:GetObject", "*");
            users.Add((name, id, secret));
        }

        await TwoSites.CaughtUpAsync(standby);
        sites.Line.Cut();
        await Writers.FillAsync(primary, Bucket, backlog, keys: backlog);
        sites.Line.Mend();
        await primary.WaitAsync("site status", json => (long)json["due"]! < backlog);

        List<(double Seconds, long Due)> ends = [];
        foreach ((string name, string id, string secret) in users)
        {
            using var client = new LeanClient(standby.Cluster, id, secret);
            Assert.All(await AskAllAsync(client), status => Assert.Equal(HttpStatusCode.OK, status));
            await primary.Cluster.Admin.IdentityAsync("DeleteAccessKey", ("UserName", name), ("AccessKeyId", id));
            var since = Stopwatch.StartNew();
            await Wait.UntilAsync(
                async () => (await AskAllAsync(client)).All(one => one == HttpStatusCode.Forbidden), Site.Limit, "the refusal");
            ends.Add((since.Elapsed.TotalSeconds, (long)(await primary.JsonAsync("site status"))["due"]!));
        }

        sites.Say($"revoke: behind {backlog} objects, all nodes of the standby refused a key after "
            + string.Join(", ", ends.Select(one => $"{one.Seconds:0.00} s ({one.Due} still waited)")));
        Assert.True(ends[0].Due > 0, "the objects had all arrived, so this shows nothing: raise SITES_BACKLOG");
        SpeedGoal.Within(2, ends.Max(one => one.Seconds), "the refusal of a revoked key");

        // A client asks the nodes in turn.
        Task<HttpStatusCode[]> AskAllAsync(LeanClient client) => Task.WhenAll(
            standby.Cluster.Nodes.Select(async _ => (await client.SendAsync(HttpMethod.Head, Bucket, "probe")).Status));
    });

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Switches_under_load_should_be_brief_and_lose_nothing() => TwoSites.RunAsync(output, async sites =>
    {
        const int Between = 200;
        (int switches, int seed) = (TestVariables.Number("SITES_SWITCHES", 2), new ChaosOptions().Seed);
        Site[] both = [sites.Here, sites.There];
        await sites.JoinAsync();
        await both[0].BucketAsync(Bucket);
        var acknowledged = new Acknowledged(Bucket, seed);
        List<(long At, int Site)> answers = [];
        List<double> pauses = [];
        int serving = 0;
        await using (new Writers(16, StepAsync, perSecond: 200))
        {
            await ServesAsync(0, from: 0);
            for (int round = 0; round < switches; round++)
            {
                int from = Answers().Length - 1;
                await both[round % 2].AdminAsync("site switch");
                await ServesAsync((round + 1) % 2, from);
                long[] times = [.. Answers()[from..].Select(one => one.At)];
                pauses.Add(times.Zip(times[1..], (one, next) => Stopwatch.GetElapsedTime(one, next).TotalSeconds).Max());
            }
        }

        await TwoSites.CaughtUpAsync(both[(switches + 1) % 2]);
        await Task.WhenAll(both.Select(acknowledged.RequireAllAsync));
        int versions = await StoreComparison.RequireSameAsync(both[0].S3, both[1].S3, Bucket);
        sites.Say(
            $"switch: seed {seed}. {switches} switches lost none of {acknowledged.Count} acknowledged changes, and both sites "
            + $"have the same {versions} versions. Writes paused for {pauses.Order().ElementAt(pauses.Count / 2):0.0} s (median) "
            + $"and {pauses.Max():0.0} s (longest)");
        SpeedGoal.Within(10, pauses.Max(), "the longest pause of writes");

        // As behind a load balancer: whoever is refused tries the other site next.
        async Task StepAsync(long number)
        {
            int site = Volatile.Read(ref serving);
            if (!await acknowledged.StepAsync(both[site].Lean, number))
            {
                Volatile.Write(ref serving, 1 - site);
                return;
            }

            lock (answers)
                answers.Add((Stopwatch.GetTimestamp(), site));
        }

        (long At, int Site)[] Answers()
        {
            lock (answers)
                return [.. answers];
        }

        Task ServesAsync(int site, int from) => Wait.UntilAsync(
            () => Answers()[from..].Count(one => one.Site == site) >= Between, Site.Limit, "writes");
    });
}
