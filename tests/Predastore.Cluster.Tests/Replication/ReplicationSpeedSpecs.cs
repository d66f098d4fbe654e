using System.Collections.Concurrent;
using System.Diagnostics;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Admin.Replication;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>
/// What replication costs. SITES_SECONDS is the time of a measurement, and SITES_WRITES and SITES_KEYS are the sizes.
/// SITES_RATE sets the PUTs per second of the lag test, to compare two programs.
/// </summary>
[Collection(Alone.Name)]
public sealed class ReplicationSpeedSpecs(ITestOutputHelper output)
{
    private const string Linked = "linked", Plain = "plain";
    private const int Clients = 16, ProbesPerSecond = 20;

    // Every cluster has slow seconds. In a measurement of 10 s they move the ratio of two rates by a quarter.
    private static readonly TimeSpan Time = TimeSpan.FromSeconds(TestVariables.Number("SITES_SECONDS", 45));
    private long _written;

    // One cluster reaches the top rate with all cores. At half of it, two clusters on the same cores would be saturated.
    [SkippableFact]
    public Task Lag_should_stay_under_two_seconds_at_a_quarter_of_the_top_rate() => TwoSites.RunAsync(output, async sites =>
    {
        (Site here, Site there) = (sites.Here, sites.There);
        await sites.LinkAsync(Linked);
        await here.BucketAsync(Plain);

        // The runtime still compiles in the first seconds, at both sites.
        await Writers.RateAsync(Time / 2, Clients, _ => PutAsync(here, Linked));
        await here.DrainAsync();
        await Task.WhenAll(Enumerable.Range(1, ProbesPerSecond).Select(number => LagAsync(there, $"k{number}")));
        double top = await Writers.RateAsync(Time / 3, Clients, _ => PutAsync(here, Plain));

        ConcurrentQueue<Task<double>> probes = [];
        double wanted = TestVariables.Number("SITES_RATE", (int)(top / 4));
        long every = Math.Max(1, (long)(wanted / ProbesPerSecond));
        double rate = await Writers.RateAsync(Time, Clients * 4, async number =>
        {
            string key = await PutAsync(here, Linked);
            if (number % every == 0)
                probes.Enqueue(LagAsync(there, key));
        }, wanted);
        double[] lags = [.. (await Task.WhenAll(probes)).Order()];
        double p99 = lags[(int)Math.Ceiling(lags.Length * 0.99) - 1];
        sites.Say(
            $"lag: the top rate is {top:0} PUTs of 4 KiB a second. At {rate:0}, {lags.Length} writes could be read at the target "
            + $"after {lags[lags.Length / 2]:0.00} s (median), {p99:0.00} s (p99) and {lags[^1]:0.00} s (longest)");
        Assert.True(rate >= wanted * 0.95, "the source has not kept up with the writes");
        Assert.True(p99 < 2, "the p99 is 2 s or more");
    });

    [SkippableFact]
    public Task Puts_should_keep_their_rate_while_the_target_is_away() => TwoSites.RunAsync(output, async sites =>
    {
        // The rate of a cluster dips for seconds at a time. Rounds must be much shorter, or a dip counts against one bucket.
        const int Rounds = 76;
        await sites.LinkAsync(Linked);
        await sites.Here.BucketAsync(Plain);
        await sites.There.KillAsync();
        await Writers.RateAsync(Time / 2, Clients, number => PutAsync(sites.Here, number % 2 == 0 ? Linked : Plain));

        // In the order A B B A, a machine that gets faster or slower treats both alike.
        Dictionary<string, double> rates = new() { [Linked] = 0, [Plain] = 0 };
        for (int round = 0; round < 2 * Rounds; round++)
        {
            string bucket = round % 4 is 0 or 3 ? Plain : Linked;
            rates[bucket] += await Writers.RateAsync(Time / 2 / Rounds, Clients, _ => PutAsync(sites.Here, bucket)) / Rounds;
        }

        OutgoingReplication status = Assert.Single(await sites.Here.OutgoingAsync());
        sites.Say($"away: {rates[Linked]:0} PUTs of 4 KiB a second with a rule, and {rates[Plain]:0} without: "
            + $"{rates[Linked] / rates[Plain]:0.00}. {status.Waiting} versions wait, and the state is {status.State}");
        Assert.Equal(("unreachable", 0), (status.Error?.Class, status.Failed));
        Assert.True(rates[Linked] >= 0.9 * rates[Plain], "the rate is under 0.9");
    });

    [SkippableFact]
    public Task Overwrites_should_leave_one_waiting_version_for_each_key() => TwoSites.RunAsync(output, async sites =>
    {
        (int writes, int keys) = (TestVariables.Number("SITES_WRITES", 10_000), TestVariables.Number("SITES_KEYS", 1000));
        await sites.LinkAsync(Linked, versioned: false);
        await sites.There.KillAsync();
        double rate = await Writers.FillAsync(sites.Here, Linked, writes, keys);
        long waiting = Assert.Single(await sites.Here.OutgoingAsync()).Waiting;
        sites.Say($"overwrites: {writes} writes to {keys} keys, at {rate:0} a second, leave {waiting} waiting versions");
        Assert.Equal(Math.Min(writes, keys), waiting);

        await sites.There.StartAsync();
        long back = Stopwatch.GetTimestamp();
        await sites.Here.DrainAsync();
        sites.Say($"overwrites: all had arrived {Stopwatch.GetElapsedTime(back).TotalSeconds:0.0} s after the target was back");
        Assert.Equal(waiting, await StoreComparison.RequireSameAsync(sites.Here.S3, sites.There.S3, Linked, hasVersions: false));
    });

    // The pauses grow, so that a long lag does not become a load of its own. They add at most a tenth or 50 ms to the figure.
    private static async Task<double> LagAsync(Site target, string key)
    {
        var since = Stopwatch.StartNew();
        do
        {
            Assert.True(since.Elapsed < Site.Limit, $"{key} has not arrived");
            await Task.Delay((int)Math.Max(50, since.ElapsedMilliseconds / 10));
        }
        while (!(await target.Lean.SendAsync(HttpMethod.Head, Linked, key)).IsOk);
        return since.Elapsed.TotalSeconds;
    }

    private async Task<string> PutAsync(Site site, string bucket)
    {
        string key = $"k{Interlocked.Increment(ref _written)}";
        Reply reply = await site.Lean.PutAsync(bucket, key, key);
        Assert.True(reply.IsOk, $"{key}: {reply}");
        return key;
    }
}
