using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Goals;

/// <summary>The times to recover, exactly, because virtual time does not depend on the machine.</summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class RecoveryGoalSpecs(ITestOutputHelper output)
{
    [Fact]
    public void Cluster_should_recover_from_every_outage_in_time() => Run(seeds: 72, (seed, goals) =>
    {
        using var simulation = new OutageSimulation(seed, goals);
        simulation.Run();
        return simulation.Digest.Value;
    });

    [Fact]
    public void Sites_should_revoke_keys_and_change_roles_in_time() => Run(seeds: 10, SiteGoals.Run);

    private void Run(int seeds, Func<ulong, GoalTimes, ulong> run)
    {
        var goals = new GoalTimes();
        SeedRange range = SeedRange.Choose(seeds, seeds);
        try
        {
            range.Run(seed => run(seed, goals), seed => $"-g {seed} {seed}", SeedRunner.Until);
        }
        finally
        {
            output.WriteLine($"{range}\n{goals}");
        }
    }
}
