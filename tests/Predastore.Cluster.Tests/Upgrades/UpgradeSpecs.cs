using System.Diagnostics;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// A loaded cluster of an older program gets today's, node by node, and goes back in between. <c>scripts/upgrade.sh</c> builds the old program
/// and says where it is.
/// </summary>
[Collection(Alone.Name)]
public sealed class UpgradeSpecs(ITestOutputHelper output)
{
    private const int WritesAroundStep = 10;

    private static readonly int Plans = TestVariables.Number("UPGRADE_PLANS", 1);
    private static readonly int FirstSeed = TestVariables.Number("UPGRADE_SEED", 1);
    private static readonly TimeSpan LoadLimit = TimeSpan.FromMinutes(3);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Loaded_cluster_should_move_to_this_program_and_back_without_loss()
    {
        string old = OlderPrograms.Require(OlderPrograms.Last);
        List<string> failed = [];
        foreach (int seed in Enumerable.Range(FirstSeed, Plans))
        {
            try
            {
                await RunAsync(old, new ChaosOptions { Seed = seed });
            }
            catch (Exception e)
            {
                output.WriteLine($"seed {seed} failed: {e}");
                failed.Add($"seed {seed}: {e.Message}");
            }
        }

        Assert.True(failed.Count == 0, $"{failed.Count} of {Plans} plans failed:\n{string.Join('\n', failed)}");
    }

    private async Task RunAsync(string old, ChaosOptions options)
    {
        var plan = new UpgradePlan(options.Seed, options.Shape.Nodes);
        long started = Stopwatch.GetTimestamp();
        using ChaosCluster chaos = await ChaosCluster.StartAsync(options.Shape with { Program = old, HasFile = true }, options, output);
        await chaos.RunAsync(async cluster =>
        {
            chaos.Say($"plan {options.Seed}: {plan}");
            await using OrdinaryClients clients = await OrdinaryClients.StartAsync(cluster, options.Seed);
            await LoadAsync(chaos, "before the first step", () => Task.CompletedTask);
            foreach (UpgradeStep step in plan.Steps)
            {
                long begun = Stopwatch.GetTimestamp();
                await LoadAsync(chaos, $"step {step}", () => StepAsync(cluster, step));
                chaos.Say($"{step}: {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s, {chaos.Workload.Acked} acknowledged so far, {clients.Requests} requests with retries");
                Assert.True(clients.Failures.IsEmpty, $"step {step}: requests failed in spite of the SDK's retries:\n{string.Join('\n', clients.Failures.Take(10))}");
            }

            if (plan.Finishes)
                await LoadAsync(chaos, "after the upgrade was finished", () => FinishAsync(chaos, plan.Steps[^1].Node));
            await clients.PauseAsync();
            Assert.True(clients.Failures.IsEmpty, $"at the end: requests failed in spite of the SDK's retries:\n{string.Join('\n', clients.Failures.Take(10))}");
            TimeSpan exact = await cluster.WaitExactAsync(options.OrphanLimit);
            IReadOnlyList<string> wrong = await clients.CheckAndEmptyAsync();
            Assert.True(wrong.Count == 0, $"{wrong.Count} wrong:\n{string.Join('\n', wrong.Take(20))}");
            await chaos.EmptyAsync(options.OrphanLimit);
            chaos.Say($"plan {options.Seed}: {plan.Steps.Count} steps in {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s, {chaos.Workload.Acked} acknowledged, "
                + $"{chaos.Workload.Unknown} unknown, 0 lost, 0 wrong; {clients.Requests} requests with the SDK's retries, none failed, {clients.Patient} answers of the old program repeated as boto3 does; census exact after {exact.TotalSeconds:0} s");
        });
    }

    internal static async Task StepAsync(ServerHosts cluster, UpgradeStep step)
    {
        if (step.How is Stop.Kill)
            await cluster.KillAsync(step.Node);
        else
            await cluster.StopAsync(step.Node);
        cluster.UseProgram(step.Node, step.IsNew ? null : cluster.Shape.Program);
        cluster.StartNode(step.Node);
        await cluster.WaitReadyAsync(step.Node);
    }

    // Afterwards there is no way back: the old program says so and ends, and the others go on.
    private static async Task FinishAsync(ChaosCluster chaos, int node)
    {
        ServerHosts cluster = chaos.Nodes;
        await cluster.AdminAsync(1, "upgrade", "finish");
        await cluster.StopAsync(node);
        cluster.UseProgram(node, cluster.Shape.Program);
        cluster.StartNode(node);
        chaos.Say($"the old program at a finished cluster: {(await cluster.FailureAsync(node)).Split('\n')[^1]}");
        cluster.UseProgram(node, null);
        cluster.StartNode(node);
        await cluster.WaitReadyAsync(node);
    }

    // The ledger's writers work before, during and after a step; then the cluster is compared with what they were told.
    internal static async Task LoadAsync(ChaosCluster chaos, string when, Func<Task> step)
    {
        using var stop = new CancellationTokenSource();
        Task load = chaos.Workload.RunAsync(stop.Token);
        await WaitForWritesAsync(chaos, load);
        await step();
        await WaitForWritesAsync(chaos, load);
        await stop.CancelAsync();
        await load;
        await chaos.CheckAsync(when, settle: false);
    }

    private static async Task WaitForWritesAsync(ChaosCluster chaos, Task load)
    {
        long before = chaos.Workload.Acked;
        await Wait.UntilAsync(
            () => load.IsCompleted || chaos.Workload.Acked >= before + WritesAroundStep, LoadLimit, "acknowledged writes");
    }
}
