using System.Collections.Concurrent;
using Predastore.Simulation.Tests.Raft;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Reconciliation;

[Collection("seeds")]
public sealed class ReconcilerSimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 5, SeedsInFullTier = 150;

    private static readonly string[] Scenarios =
    [
        "crash", "partition", "unreadable replica", "damaged replica", "lost replica", "rolled-back replica", "quarantine",
        "quarantine refused", "step from a stale observation", "voter replaced", "learner removed", "dead voter moved",
        "working voter moved", "leaving voter removed", "witness joined", "host removed", "dead host removed",
        "leader asked to leave", "election during a removal", "removal cancelled", "lost mirror", "stale mirror",
        "stale mirror during an election", "stale mirror refused",
    ];

    [Fact]
    public void Reconciler_should_lose_nothing_and_converge()
    {
        SeedRange range = SeedRange.Choose(SeedsInTests, SeedsInFullTier);
        ConcurrentDictionary<string, int> seen = [];
        (int seeds, ulong digest) = range.Run(seed =>
        {
            var simulation = new ReconcilerSimulation(seed, ReconcilerBug.None);
            simulation.Run();
            foreach (string scenario in simulation.World.Seen)
                seen.AddOrUpdate(scenario, 1, (_, count) => count + 1);
            return simulation.World.Committed.Aggregate((ulong)simulation.World.Now, (sum, entry) => (31 * sum) + entry.Term);
        }, seed => $"-m {seed} {seed}", SeedRunner.Until);
        output.WriteLine($"{seeds} seeds of {range}, digest {digest:x16}: {string.Join(", ", seen.OrderBy(one => one.Value))}");
        Assert.Empty(seeds < SeedsInFullTier ? [] : Scenarios.Except(seen.Keys));
    }

    [Theory]
    [Trait("Tier", "Gate")]
    [InlineData(ReconcilerBug.QuarantineWithoutQuorum, "the quorum is lost")]
    [InlineData(ReconcilerBug.NewReplicaKeepsItsVote, "a committed entry is lost", 95)]
    [InlineData(ReconcilerBug.VoterRemovedFirst, "before its successor voted")]
    [InlineData(ReconcilerBug.StaleLearnerKept, "no convergence")]
    [InlineData(ReconcilerBug.DeadHostKeepsReplica, "too few voters work")]
    [InlineData(ReconcilerBug.StaleMirrorVotes, "a committed entry is lost")]
    public void Planted_bug_should_be_found(ReconcilerBug bug, string finding, int hint = 1)
    {
        int first = Enumerable.Range(hint, 300).FirstOrDefault(
            seed => Record.Exception(new ReconcilerSimulation((ulong)seed, bug).Run) is InvariantException found
                && found.Message.Contains(finding, StringComparison.Ordinal));
        Assert.NotEqual(0, first);
        output.WriteLine($"{bug} is found by seed {first}");
        new ReconcilerSimulation((ulong)first, ReconcilerBug.None).Run();
    }
}
