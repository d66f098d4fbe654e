using System.Diagnostics;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Admin.Replication;
using Predastore.Testing;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Replication.LagMeter;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>
/// What replication costs. SITES_SECONDS is the time of a measurement, and SITES_WRITES and SITES_KEYS are the sizes.
/// SITES_RATE sets the PUTs per second of the lag benchmark.
/// </summary>
[Collection(Alone.Name)]
public sealed class ReplicationSpeedSpecs(ITestOutputHelper output)
{
    // Every cluster has slow seconds. In a measurement of 10 s they move the ratio of two rates by a quarter.
    private static readonly TimeSpan Time = TimeSpan.FromSeconds(TestVariables.Number("SITES_SECONDS", 45));

    // Both pairs of clusters stay up and take turns, in the order A B B A A B B A. Both get half the top rate of the baseline.
    [SkippableFact]
    [Trait("Tier", "Script")]
    public Task Lag_should_be_at_most_a_fifth_above_that_of_the_baseline()
    {
        const int Rounds = 8;
        const double RatioMax = 1.2;
        string? program = Environment.GetEnvironmentVariable("LAG_BASELINE");
        Skip.If(string.IsNullOrEmpty(program), "scripts/bench.sh lag runs it");
        return TwoSites.RunAsync(output, old => TwoSites.RunAsync(output, sites => CompareAsync(old, sites)), program);

        static async Task CompareAsync(TwoSites old, TwoSites sites)
        {
            (LagMeter baseline, LagMeter current) = (new(old), new(sites));
            await current.WarmUpAsync(Time / 2);

            // Until the runtime has optimized the six nodes of the baseline, its compilers take the cores.
            await baseline.WarmUpAsync(Time * 3);
            (double ownTop, double top) = (await current.TopRateAsync(Time / 3), await baseline.TopRateAsync(Time / 3));
            double wanted = TestVariables.Number("SITES_RATE", (int)(top / 2));
            for (int round = 0; round < Rounds; round++)
                await (round % 4 is 0 or 3 ? baseline : current).RoundAsync(Time * 0.4, wanted);

            (double median, double p99) = (current.Lag(50) / baseline.Lag(50), current.Lag(99) / baseline.Lag(99));
            sites.Say($"lag of the baseline: {baseline}; top rate {top:0}");
            sites.Say($"lag of this program: {current}; top rate {ownTop:0}");
            sites.Say($"lag ratios at {wanted:0} PUTs a second: median {median:0.00}, p99 {p99:0.00}");
            SpeedGoal.Check(Math.Min(baseline.Rate, current.Rate) >= wanted * 0.95, "a source has not kept up with the writes");
            SpeedGoal.Check(Math.Max(median, p99) <= RatioMax, $"the lag is more than {RatioMax} times that of the baseline");
        }
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Load_of_half_the_top_rate_should_arrive_in_full() => TwoSites.RunAsync(output, async sites =>
    {
        var meter = new LagMeter(sites);
        await meter.WarmUpAsync(Time / 9);
        await meter.RoundAsync(Time / 3, await meter.TopRateAsync(Time / 9) / 2);
        sites.Say($"load: {meter}");
        Assert.Equal((await sites.Here.VersionsAsync(Linked)).Keys, (await sites.There.VersionsAsync(Linked)).Keys);
    });

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Puts_should_keep_their_rate_while_the_target_is_away() => TwoSites.RunAsync(output, async sites =>
    {
        // The rate of a cluster dips for seconds at a time. Rounds must be much shorter, or a dip counts against one bucket.
        const int Rounds = 76;
        var meter = new LagMeter(sites);
        await sites.LinkAsync(Linked);
        await sites.Here.BucketAsync(Plain);
        await sites.There.KillAsync();
        await Writers.RateAsync(Time / 2, AtOnce, number => meter.PutAsync(number % 2 == 0 ? Linked : Plain));

        // In the order A B B A, a machine that gets faster or slower treats both alike.
        Dictionary<string, double> rates = new() { [Linked] = 0, [Plain] = 0 };
        for (int round = 0; round < 2 * Rounds; round++)
        {
            string bucket = round % 4 is 0 or 3 ? Plain : Linked;
            rates[bucket] += await Writers.RateAsync(Time / 2 / Rounds, AtOnce, _ => meter.PutAsync(bucket)) / Rounds;
        }

        OutgoingReplication status = Assert.Single(await sites.Here.OutgoingAsync());
        sites.Say($"away: {rates[Linked]:0} PUTs of 4 KiB a second with a rule, and {rates[Plain]:0} without: "
            + $"{rates[Linked] / rates[Plain]:0.00}. {status.Waiting} versions wait, and the state is {status.State}");
        Assert.Equal(("unreachable", 0), (status.Error?.Class, status.Failed));
        SpeedGoal.Check(rates[Linked] >= 0.9 * rates[Plain], "the rate is under 0.9");
    });

    [SkippableFact]
    [Trait("Tier", "Long")]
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
}
