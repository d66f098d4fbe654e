namespace Predastore.Testing;

/// <summary>
/// A bound on time or rate depends on the machine, so it fails only a benchmark: <c>scripts/bench.sh goals</c> runs the
/// methods with <c>[Trait("Speed", "Goal")]</c>. As tests, the same methods check only their results.
/// </summary>
public static class SpeedGoal
{
    /// <summary>Why the test suite skips a method that only measures.</summary>
    public const string SkipReason = "scripts/bench.sh goals runs it";

    /// <summary>True in a run of <c>scripts/bench.sh</c>.</summary>
    public static bool IsChecked => Environment.GetEnvironmentVariable("PREDASTORE_SPEED_GOALS") == "1";

    /// <summary>The time for a recovery: the goal in a benchmark, and in a test a timeout that only a hang exceeds.</summary>
    public static TimeSpan Limit(int goalSeconds) => TimeSpan.FromSeconds(IsChecked ? goalSeconds : 60 + goalSeconds);

    /// <summary>Fails a benchmark that has missed its goal.</summary>
    public static void Check(bool isMet, string measured)
    {
        if (IsChecked && !isMet)
            throw new InvalidOperationException($"A speed goal was missed: {measured}");
    }
}
