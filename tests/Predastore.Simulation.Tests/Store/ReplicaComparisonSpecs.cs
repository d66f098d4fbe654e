using Xunit;

namespace Predastore.Simulation.Tests.Store;

[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class ReplicaComparisonSpecs
{
    [Fact]
    public void Replicas_that_crash_should_be_compared_without_an_alarm() => SeedRunner.Run(() =>
    {
        ClusterSettings drawn = Enumerable.Range(1, 100).Select(seed => ClusterSettings.Draw(4 * (ulong)seed))
            .First(settings => settings.Replicas == 3);
        using var simulation = new ClusterSimulation(
            drawn with { Troubles = [Trouble.Crash], RaisePerMille = 0, TroubledMs = 20_000, TroubleMs = 4_000 });
        simulation.Run();

        Assert.NotEmpty(simulation.Comparisons.Compared);
        Assert.True(simulation.Comparisons.HasContinuedPass);
    });
}
