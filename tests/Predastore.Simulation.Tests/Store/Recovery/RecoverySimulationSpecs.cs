using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>Fresh seeds of single servers and clusters with operator actions.</summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class RecoverySimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 8, SeedsInFullTier = 24;

    [Fact]
    public void Store_should_never_destroy_the_last_copy_of_an_acknowledged_write()
    {
        SeedRange range = SeedRange.Choose(SeedsInTests, SeedsInFullTier);
        output.WriteLine($"Seeds of operator actions: {range}");
        TimeSpan before = Environment.CpuUsage.TotalTime;
        int writes = 0;
        (int seeds, ulong digest) = range.Run(seed =>
        {
            (ulong Digest, int Writes) run = RecoverySimulation.Run(
                RecoveryPlan.Draw(seed, Environment.GetEnvironmentVariable("PREDA_LEAN") ?? ""));
            Interlocked.Add(ref writes, run.Writes);
            return run.Digest;
        }, seed => $"-o {seed} {seed}", SeedRunner.Until);
        output.WriteLine($"{seeds} seeds, digest {digest:x16}, {writes} writes, CPU {Environment.CpuUsage.TotalTime - before}");
        output.WriteLine(range.UsedLimits);
        Assert.True(seeds < SeedsInTests || writes > seeds * 12, "the simulation hardly writes anything");
    }

    /// <summary>Fresh seeds may leave an action out.</summary>
    [Theory]
    [InlineData(1, 2, 1)]
    [InlineData(3, 1, 2)]
    public void Every_action_in_turn_should_lose_nothing(int nodes, int disks, int dataShards) => SeedRunner.Run(() =>
    {
        ClusterSettings store = RecoveryPlan.Draw(1).Store with
        {
            Nodes = nodes,
            Replicas = nodes,
            DisksPerNode = disks,
            DataShards = dataShards,
            ParityShards = 1,
        };
        OperatorAction[] actions = Enum.GetValues<OperatorAction>();
        Assert.True(RecoverySimulation.Run(new RecoveryPlan(store, actions)).Writes > actions.Length);
    });
}
