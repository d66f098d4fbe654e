namespace Predastore.Testing;

/// <summary>
/// Bounds on speed, which depends on the machine. Five times the goal for a time to recover or respond is a
/// <see cref="WaitLimit"/>. A ratio of rates or latencies fails no test. <c>scripts/bench.sh goals</c> runs the methods with
/// <c>[Trait("Speed", "Goal")]</c>, and checks both kinds exactly.
/// </summary>
public static class SpeedGoal
{
    private const int TestFactor = 5;

    /// <summary>True in a run of <c>scripts/bench.sh</c>.</summary>
    public static bool IsChecked => Environment.GetEnvironmentVariable("PREDASTORE_SPEED_GOALS") == "1";

    /// <summary>The longest time that this run allows for a goal.</summary>
    public static TimeSpan Limit(double goalSeconds) => WaitLimit.Seconds(IsChecked ? goalSeconds : TestFactor * goalSeconds);

    /// <summary>Fails if a time is above the <see cref="Limit"/> of its goal.</summary>
    public static void Within(double goalSeconds, double tookSeconds, string what)
    {
        if (tookSeconds > Limit(goalSeconds).TotalSeconds)
            throw new InvalidOperationException($"{what} took {tookSeconds:0.000} s, and the goal is {goalSeconds} s");
    }

    /// <summary>Fails only a benchmark. It is for ratios, whose two sides a busy machine slows unequally.</summary>
    public static void Check(bool isMet, string measured)
    {
        if (IsChecked && !isMet)
            throw new InvalidOperationException($"A speed goal was missed: {measured}");
    }
}
