using Predastore.Simulation.Tests.Goals;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Reconciliation;
using Predastore.Simulation.Tests.Replication;
using Predastore.Simulation.Tests.Rewind;
using Predastore.Simulation.Tests.Store;
using Predastore.Simulation.Tests.Store.Recovery;

namespace Predastore.Simulation.Tests;

/// <summary>The seeds of <c>tests/failed-seeds.txt</c>.</summary>
[Collection("seeds")]
[Trait("Tier", "Gate")]
public sealed class FailedSeedSpecs
{
    // Each one throws if an invariant does not hold.
    private static readonly Dictionary<string, Action<ulong>> Simulations = new()
    {
        ["raft"] = seed => new RaftSimulation(SimSettings.Draw(seed)).Run(),
        ["cluster"] = seed => Seeds.Run(ClusterSettings.Draw(seed)).Dispose(),
        ["two-clusters"] = seed => TwoClusters.Run(ReplicationSettings.Draw(seed)),
        ["recovery"] = seed => RecoverySimulation.Run(RecoveryPlan.Draw(seed)),
        ["rewind"] = seed => RewindSimulation.Run(seed),
        ["reconciler"] = seed => new ReconcilerSimulation(seed, ReconcilerBug.None).Run(),
        ["site-goals"] = seed => SiteGoals.Run(seed, new GoalTimes()),
        ["outage"] = seed =>
        {
            using var simulation = new OutageSimulation(seed, new GoalTimes());
            simulation.Run();
        },
    };

    public static IEnumerable<object[]> Failed
        => from kind in Simulations.Keys from seed in Testing.Seeds.Failed(kind) select new object[] { kind, seed };

    [Theory]
    [MemberData(nameof(Failed))]
    public void Seed_that_has_failed_should_keep_every_invariant(string kind, ulong seed)
        => SeedRunner.Run(() => Simulations[kind](seed));
}
