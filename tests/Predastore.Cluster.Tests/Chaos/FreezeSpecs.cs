using System.Diagnostics;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>
/// SIGSTOP of a node under load, the leader or another one, and SIGCONT: the others go on about as fast as before, the frozen node
/// answers nothing stale when it wakes, and catches up by itself.
/// </summary>
[Collection(Alone.Name)]
public sealed class FreezeSpecs(ITestOutputHelper output)
{
    private const int Objects = 20;
    private const int MeanBytes = 64 << 10;
    private const double SlowerMax = 2;

    private static readonly TimeSpan ResumeLimit = SpeedGoal.Limit(10);
    private static readonly TimeSpan LeaderLimit = SpeedGoal.Limit(3);
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan UndisturbedTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan BackLimit = SpeedGoal.Limit(30);

    private readonly ChaosOptions _options = new();

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Frozen_node_should_stop_nobody_and_come_back(bool leader)
    {
        using ChaosCluster chaos = await ChaosCluster.StartCollectingAsync(ClusterShape.Three, _options, output);
        ServerHosts cluster = chaos.Nodes;
        await cluster.RunAsync(async () =>
        {
            (int victim, int[] others, AmazonS3Client[] gates) = await ChooseAsync();
            var objects = new ObjectSet(Objects, MeanBytes, isMixed: true);
            await gates[0].PutBucketAsync(ObjectSet.Bucket);
            await objects.PutAllAsync(gates);
            using var stop = new CancellationTokenSource();
            Task load = chaos.Workload.RunAsync(stop.Token);
            await Wait.UntilAsync(() => chaos.Workload.Acked > 20, BackLimit, "a load that runs");
            double undisturbed;
            await using (var quiet = new Foreground(gates, objects, 2, Pause))
            {
                await Task.Delay(UndisturbedTime);
                undisturbed = quiet.Percentile(0.99);
                Assert.Empty(quiet.Failures);
            }

            // The load may have moved the leadership.
            (victim, others, gates) = await ChooseAsync();
            ulong led = ReplicaLogs.LedTerm(cluster, cluster.Nodes);
            cluster[victim].Freeze();
            long frozen = Stopwatch.GetTimestamp();
            long before = chaos.Workload.Acked;
            TimeSpan elected = TimeSpan.Zero;
            if (leader)
            {
                await Wait.UntilAsync(
                    () => ReplicaLogs.LedTerm(cluster, others) > led, LeaderLimit, "a new leader after the old one was frozen");
                elected = Stopwatch.GetElapsedTime(frozen);
            }

            await Wait.UntilAsync(() => chaos.Workload.Acked > before + 5, ResumeLimit, "writes that go on past a frozen node");
            TimeSpan resumed = Stopwatch.GetElapsedTime(frozen);
            if (SettleTime > resumed)
                await Task.Delay(SettleTime - resumed);
            double meanwhile;
            int requests;
            await using (var going = new Foreground(gates, objects, 2, Pause))
            {
                TimeSpan left = _options.Freeze - Stopwatch.GetElapsedTime(frozen);
                await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero);
                await Poll.UntilAsync(() => !going.Milliseconds.IsEmpty, ResumeLimit, "a request beside the frozen node");
                (meanwhile, requests) = (going.Percentile(0.99), going.Milliseconds.Count);
                Assert.True(going.Failures.IsEmpty, string.Join(Environment.NewLine, going.Failures.Take(10)));
            }

            long during = chaos.Workload.Acked - before;
            ulong commit = (await cluster.StatusAsync(others[0])).Raft.CommitIndex;
            cluster[victim].Thaw();
            Task<TimeSpan> back = BackAsync(cluster, victim, commit);
            // It is read right after it woke: an answer may be late or an error, never an old one.
            await stop.CancelAsync();
            await load;
            await chaos.CheckAsync($"node {victim} thawed after {_options.Freeze.TotalSeconds} s", settle: false);
            chaos.Say($"freeze: {(leader ? "leader" : "follower")}, node {victim}, {_options.Freeze.TotalSeconds} s: "
                + $"{(leader ? $"new leader after {elected.TotalSeconds:0.0} s, " : "")}writes go on after {resumed.TotalSeconds:0.0} s ({during} acknowledged meanwhile), "
                + $"p99 {meanwhile:0} ms of {requests} requests from the third second on, undisturbed {undisturbed:0} ms; caught up {(await back).TotalSeconds:0.0} s after the thaw");
            await cluster.WaitReadyAsync();
            await chaos.CheckAsync("after the return", settle: false);
            TimeSpan exact = await chaos.Nodes.WaitExactAsync(_options.OrphanLimit);
            chaos.Say($"freeze: census exact {exact.TotalSeconds:0} s later");
            SpeedGoal.Check(
                meanwhile <= SlowerMax * undisturbed,
                $"p99 was {undisturbed:0} ms, and {meanwhile:0} ms with node {victim} frozen");
        });

        async Task<(int Victim, int[] Others, AmazonS3Client[] Gates)> ChooseAsync()
        {
            int current = await cluster.LeaderAsync(), victim = leader ? current : (current % 3) + 1;
            int[] others = [.. cluster.Nodes.Where(node => node != victim)];
            return (victim, others, [.. others.Select(node => cluster.Client(node))]);
        }
    }

    // Seen by itself it is up, as all others are, and has applied what was committed before it woke.
    private static async Task<TimeSpan> BackAsync(ServerHosts cluster, int victim, ulong commit)
    {
        long thawed = Stopwatch.GetTimestamp();
        await Wait.UntilAsync(
            async () => await cluster.TryStatusAsync(victim) is { } status && status.Nodes.All(node => node.State == "up")
                && status.Nodes.Any(node => node.Node == victim && node.Replica is { } replica && replica.AppliedIndex >= commit),
            BackLimit, "the node that was frozen caught up");
        return Stopwatch.GetElapsedTime(thawed);
    }
}
