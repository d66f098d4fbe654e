using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>One node after the other stops in order and starts again, under a steady load of clients that repeat nothing.</summary>
[Collection(Paired.Second)]
public sealed class RollingRestartSpecs(ITestOutputHelper output)
{
    private const int Clients = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    private readonly ChaosOptions _options = new();

    [Fact]
    public async Task Rolling_restart_should_fail_no_request()
    {
        int rounds = ChaosOptions.IsLong ? _options.Rounds : 1;
        using ChaosCluster chaos = await ChaosCluster.StartCollectingAsync(_options.Shape, _options, output);
        await chaos.RunAsync(async cluster =>
        {
            await chaos.Clients[0].PutBucketAsync(SteadyLoad.Bucket);
            var stops = new List<double>();
            await using var load = new SteadyLoad(cluster, Clients, Pause);
            for (int round = 1; round <= rounds; round++)
                foreach (int node in cluster.Nodes)
                {
                    long started = Stopwatch.GetTimestamp();
                    string when = $"round {round}, node {node}, stopped at {DateTime.UtcNow:HH:mm:ss.fff}";
                    await cluster.StopAsync(node);
                    stops.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
                    when += $", gone at {DateTime.UtcNow:HH:mm:ss.fff}";
                    cluster.StartNode(node);
                    await cluster.WaitReadyAsync(node);
                    when += $", ready at {DateTime.UtcNow:HH:mm:ss.fff}";
                    Assert.True(load.Failures.IsEmpty, $"{when}:{Environment.NewLine}{string.Join(Environment.NewLine, load.Failures.Take(20))}");
                }

            double[] times = [.. load.Milliseconds.Order()];
            Assert.True(times.Length > rounds * cluster.Shape.Nodes, $"only {times.Length} requests were answered");
            stops.Sort();
            chaos.Say($"rolling restart: {rounds} times all nodes, {times.Length} requests of {Clients} clients that repeat nothing, none failed; "
                + $"p50 {times[times.Length / 2]:0} ms, p99 {times[times.Length * 99 / 100]:0} ms, longest {times[^1]:0} ms; "
                + $"a stop took {stops[0]:0.0} to {stops[^1]:0.0} s");
        });
    }
}
