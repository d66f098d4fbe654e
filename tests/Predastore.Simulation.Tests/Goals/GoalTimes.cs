using System.Collections.Concurrent;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Simulation.Tests.Goals;

/// <summary>Checks virtual times against their goals, and keeps the worst one of each. Thread-safe.</summary>
internal sealed class GoalTimes
{
    private readonly ConcurrentDictionary<string, long> _worstMs = [];

    public void Check(string what, long tookMs, int goalSeconds)
    {
        _worstMs.AddOrUpdate($"{what}, goal {goalSeconds} s", tookMs, (_, worst) => Math.Max(worst, tookMs));
        InvariantException.Check(tookMs <= goalSeconds * 1000, $"{what}: {tookMs} ms, and the goal is {goalSeconds} s");
    }

    /// <summary>Runs the clock until the condition holds, and checks the time since <paramref name="since"/>.</summary>
    public void Await(string what, VirtualClock clock, long since, int goalSeconds, Func<bool> condition)
    {
        // Go on past the goal, so that a failure says by how much it was missed.
        clock.RunUntil(since + (3_000L * goalSeconds), condition);
        Check(what, clock.Now - since, goalSeconds);
    }

    public override string ToString()
        => string.Join('\n', _worstMs.Select(worst => $"{worst.Key}: at worst {worst.Value} ms").Order(StringComparer.Ordinal));
}
