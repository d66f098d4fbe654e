using System.Diagnostics;
using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Links;

/// <summary>
/// Partitions and slow links between real processes, by a relay for every direction: the majority goes on, the minority
/// refuses, nothing is lost and nothing old is read, terms do not race, and all find together again when the links are healed.
/// </summary>
[Collection(Alone.Name)]
public sealed class LinkSpecs(ITestOutputHelper output)
{
    private const int Flaps = 8;
    private const int SlowObjects = 20;
    private const int SlowMeanBytes = 64 << 10;
    private const double SlowerMax = 3;

    // One election and what may go wrong with it; a node that cannot win asks before it raises the term.
    private const ulong TermsMax = 3;

    private static readonly TimeSpan ResumeLimit = SpeedGoal.Limit(5);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CutTime = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan PaceTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SlowPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan FlapTime = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan HealLimit = SpeedGoal.Limit(30);
    private static readonly TimeSpan HandOverLimit = SpeedGoal.Limit(10);

    private readonly ChaosOptions _options = new();

    [SkippableTheory]
    [InlineData("isolated", true)]
    [InlineData("isolated", false)]
    [InlineData("mute", true)]
    [InlineData("deaf", false)]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Partitioned_node_should_stop_nobody_and_rejoin(string how, bool leader)
        => RunAsync(leader, TermsMax, (chaos, links, victim) => PartitionAsync(chaos, links, victim, how, leader));

    [SkippableTheory]
    [InlineData("isolated", true)]
    [InlineData("deaf", false)]
    [Trait("Tier", "Long")]
    public Task Partitioned_node_should_rejoin_over_quic(string how, bool leader)
        => RunAsync(QuicOnly.Of(ClusterShape.Three), leader, TermsMax, async (chaos, links, victim) =>
        {
            await QuicOnly.WaitConnectedAsync(chaos.Nodes);
            string figures = await PartitionAsync(chaos, links, victim, how, leader);
            Assert.True(links.DroppedDatagrams > 0, "the partition dropped no UDP");
            await QuicOnly.WaitConnectedAsync(chaos.Nodes);
            return $"QUIC, {figures}, {links.DroppedDatagrams} datagrams dropped";
        });

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Two_that_see_only_the_third_should_go_on_with_it(bool leaderBetween)
    {
        await RunAsync(leader: true, TermsMax, async (chaos, links, first) =>
        {
            int between = leaderBetween ? first : Others(first)[0];
            int[] ends = Others(between);
            links.Set(ends[0], ends[1], Link.Dead);
            links.Set(ends[1], ends[0], Link.Dead);
            using var cut = new CancellationTokenSource();
            Task<TimeSpan> gap = LongestGapAsync(chaos, cut.Token);
            // An end that does not reach the leader may have to refuse; with the leader between them neither has a reason.
            TimeSpan resumed = await WritableAsync(chaos.Nodes, leaderBetween ? [1, 2, 3] : [first, between]);
            await Task.Delay(CutTime);
            await WritableAsync(chaos.Nodes, leaderBetween ? [1, 2, 3] : [between]);
            await cut.CancelAsync();
            TimeSpan longest = await gap;
            SpeedGoal.Within(5, longest.TotalSeconds, "the pause of writes while two nodes did not reach each other");
            TimeSpan healed = await HealedAsync(chaos, links);
            return $"bridge, leader {(leaderBetween ? "between" : "at an end")}: writes go on after {resumed.TotalSeconds:0.0} s, longest gap {longest.TotalSeconds:0.0} s, healed after {healed.TotalSeconds:0.0} s";
        });
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Flapping_links_should_stop_nobody(bool leader)
    {
        // Who leads when the links fail anew may be the one that is cut off again; another one never gets further than asking.
        await RunAsync(leader, leader ? TermsMax + Flaps : TermsMax, async (chaos, links, victim) =>
        {
            using var flapping = new CancellationTokenSource();
            Task<TimeSpan> gap = LongestGapAsync(chaos, flapping.Token);
            long acked = 0;
            for (int flap = 0; flap < Flaps; flap++)
            {
                links.SetAll(victim, Link.Dead, Link.Dead);
                await Task.Delay(FlapTime);
                acked = flap == 0 ? chaos.Workload.Acked : acked;
                links.Heal();
                await Task.Delay(FlapTime);
            }

            Assert.True(chaos.Workload.Acked > acked, "nothing was acknowledged while links flapped");
            await flapping.CancelAsync();
            TimeSpan longest = await gap;
            TimeSpan healed = await HealedAsync(chaos, links);
            SpeedGoal.Within(5, longest.TotalSeconds, "the pause of writes while links flapped");
            return $"flapping, {Name(leader)}: {Flaps} times {FlapTime.TotalSeconds} s, longest gap between writes {longest.TotalSeconds:0.0} s, healed after {healed.TotalSeconds:0.0} s";
        });
    }

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Slow_and_lossy_node_should_slow_the_others_little() => RunAsync(ClusterShape.Five, leader: false, TermsMax, async (chaos, links, victim) =>
    {
        AmazonS3Client[] gates = [.. chaos.Nodes.Nodes.Where(node => node != victim).Select(node => chaos.Nodes.Client(node))];
        var objects = new ObjectSet(SlowObjects, SlowMeanBytes);
        await gates[0].PutBucketAsync(ObjectSet.Bucket);
        await objects.PutAllAsync(gates);
        await PaceAsync(chaos, gates, objects);
        Pace before = await PaceAsync(chaos, gates, objects);
        var slow = new Link(DelayMs: 50, LossPercent: 10);
        links.SetAll(victim, slow, slow);
        Pace after = await PaceAsync(chaos, gates, objects);
        links.Heal();
        string figures = $"slow: {before} before, and {after} while node {victim} is 50 ms away and loses 10 %";
        Assert.True(after.Writes > 0, figures);

        // A GET reads parity instead of a late shard. A PUT waits for every shard: two round trips, and each packet that is sent again.
        SpeedGoal.Check(after.ReadP99 <= SlowerMax * before.ReadP99, figures);
        SpeedGoal.Check(after.WriteMedian <= SlowerMax * (before.WriteMedian + (4 * slow.DelayMs)), figures);
        return figures;
    });

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Leader_behind_slow_links_should_hand_over() => RunAsync(leader: true, TermsMax, async (chaos, links, victim) =>
    {
        var slow = new Link(DelayMs: 50);
        int other = Others(victim)[0];
        long started = Stopwatch.GetTimestamp();
        links.SetAll(victim, slow, slow);
        await Wait.UntilAsync(
            async () => (await chaos.Nodes.TryStatusAsync(other))?.Raft.Leader is { } next && next != 0 && next != victim, HandOverLimit, "another leader");
        TimeSpan handedOver = Stopwatch.GetElapsedTime(started);
        TimeSpan healed = await HealedAsync(chaos, links);
        return $"slow leader: another leads after {handedOver.TotalSeconds:0.0} s, healed after {healed.TotalSeconds:0.0} s";
    });

    // Writes a second of the load, and milliseconds of the requests beside it.
    private sealed record Pace(int Writes, int ReadP99, int WriteMedian, int WriteP99);

    private static async Task<Pace> PaceAsync(ChaosCluster chaos, AmazonS3Client[] gates, ObjectSet objects)
    {
        (long acked, long started) = (chaos.Workload.Acked, Stopwatch.GetTimestamp());
        await using var foreground = new Foreground(gates, objects, 2, SlowPause);
        await Task.Delay(PaceTime);
        Assert.Empty(foreground.Failures);
        return new Pace(
            (int)Math.Ceiling((chaos.Workload.Acked - acked) / Stopwatch.GetElapsedTime(started).TotalSeconds),
            (int)foreground.ReadPercentile(0.99), (int)foreground.WritePercentile(0.5), (int)foreground.WritePercentile(0.99));
    }

    private Task RunAsync(bool leader, ulong termsMax, Func<ChaosCluster, LinkTable, int, Task<string>> body)
        => RunAsync(ClusterShape.Three, leader, termsMax, body);

    private async Task RunAsync(ClusterShape shape, bool leader, ulong termsMax, Func<ChaosCluster, LinkTable, int, Task<string>> body)
    {
        using ChaosCluster chaos =
            await ChaosCluster.StartCollectingAsync(shape with { Relayed = true }, _options, output);
        await chaos.Nodes.RunAsync(async () =>
        {
            using var stop = new CancellationTokenSource();
            Task load = chaos.Workload.RunAsync(stop.Token);
            await Wait.UntilAsync(() => chaos.Workload.Acked > 20, HealLimit, "a load that runs");
            int first = await chaos.Nodes.LeaderAsync();
            ulong term = ReplicaLogs.Term(chaos.Nodes, chaos.Nodes.Nodes);
            chaos.Nodes.AllowRetries();
            string figures = await body(chaos, chaos.Nodes.Links!, leader ? first : (first % shape.Nodes) + 1);
            await stop.CancelAsync();
            await load;
            await chaos.CheckAsync(figures, settle: false);
            TimeSpan exact = await chaos.Nodes.WaitExactAsync(_options.OrphanLimit, census => census.HealBacklog == 0);
            ulong terms = ReplicaLogs.Term(chaos.Nodes, chaos.Nodes.Nodes) - term;
            chaos.Say($"links: {figures}; {terms} new terms; {chaos.Workload.Acked} acknowledged, 0 lost, census exact after {exact.TotalSeconds:0} s");
            Assert.True(terms <= termsMax, $"{figures}: {terms} new terms");
        });
    }

    private static async Task<string> PartitionAsync(ChaosCluster chaos, LinkTable links, int victim, string how, bool leader)
    {
        links.SetAll(victim, how == "deaf" ? default : Link.Dead, how == "mute" ? default : Link.Dead);
        TimeSpan resumed = await WritableAsync(chaos.Nodes, Others(victim));
        await Task.Delay(CutTime);
        if (how == "isolated")
            Assert.False(
                await ChaosCluster.TakesWriteAsync(chaos.Clients[victim - 1]), "a node without a majority acknowledged a write");
        TimeSpan healed = await HealedAsync(chaos, links);
        return $"{how}, {Name(leader)}: writes go on after {resumed.TotalSeconds:0.0} s, "
            + $"healed after {healed.TotalSeconds:0.0} s";
    }

    private static int[] Others(int node) => [(node % 3) + 1, ((node + 1) % 3) + 1];

    private static string Name(bool leader) => leader ? "leader" : "follower";

    /// <returns>When the last of some gates has acknowledged a write that was sent to it from now on.</returns>
    private static async Task<TimeSpan> WritableAsync(ServerHosts cluster, int[] gates)
    {
        long started = Stopwatch.GetTimestamp();
        await Task.WhenAll(gates.Select(gate =>
        {
            AmazonS3Client s3 = cluster.Client(gate, config => (config.MaxErrorRetry, config.Timeout) = (0, ProbeTimeout));
            return Wait.UntilAsync(() => ChaosCluster.TakesWriteAsync(s3), ResumeLimit, $"the gate of node {gate} takes a write");
        }));
        return Stopwatch.GetElapsedTime(started);
    }

    private static async Task<TimeSpan> HealedAsync(ChaosCluster chaos, LinkTable links)
    {
        links.Heal();
        long healed = Stopwatch.GetTimestamp();
        foreach (int node in chaos.Nodes.Nodes)
        {
            await Wait.UntilAsync(
                async () => await ChaosCluster.TakesWriteAsync(chaos.Clients[node - 1]) && (await chaos.Nodes.TryStatusAsync(node))?.Nodes.All(seen => seen.State == "up") == true,
                HealLimit - Stopwatch.GetElapsedTime(healed), $"node {node} serves and sees all others");
        }

        return Stopwatch.GetElapsedTime(healed);
    }

    private static async Task<TimeSpan> LongestGapAsync(ChaosCluster chaos, CancellationToken stop)
    {
        TimeSpan longest = TimeSpan.Zero;
        (long acked, long since) = (chaos.Workload.Acked, Stopwatch.GetTimestamp());
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(20, CancellationToken.None);
            TimeSpan gap = Stopwatch.GetElapsedTime(since);
            longest = gap > longest ? gap : longest;
            if (chaos.Workload.Acked > acked)
                (acked, since) = (chaos.Workload.Acked, Stopwatch.GetTimestamp());
        }

        return longest;
    }
}
