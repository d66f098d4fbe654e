using Xunit;

namespace Predastore.Simulation.Tests.Store.Slowness;

/// <summary>The checks are statistical, so the seeds are fixed. <c>PREDA_SLOW_SEEDS</c> runs more of them.</summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class SlownessSimulationSpecs
{
    [Theory]
    [InlineData(SlowPart.Follower, 3, 1, 1)]
    [InlineData(SlowPart.Leader, 3, 1, 1)]
    [InlineData(SlowPart.Leader, 5, 2, 2)]
    [InlineData(SlowPart.Disk, 1, 4, 2)]
    [InlineData(SlowPart.Disk, 3, 1, 1)]
    [InlineData(SlowPart.Everything, 3, 2, 1)]
    public void Only_an_outlier_should_be_avoided_until_it_recovers(SlowPart part, int nodes, int disks, int parity)
        => SeedRunner.Run(() =>
        {
            for (ulong seed = 1; seed <= (SeedRunner.Number("PREDA_SLOW_SEEDS") ?? 1); seed++)
            {
                using var simulation = new SlownessSimulation(SlownessSimulation.Layout(seed, nodes, disks, parity), part);
                simulation.Run();
            }
        });
}
