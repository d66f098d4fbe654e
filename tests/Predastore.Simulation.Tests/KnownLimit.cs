namespace Predastore.Simulation.Tests;

/// <summary>
/// An outcome that a checker allows although it breaks the checker's rule. Declare each one in a static field, and state it in
/// docs/reference/limitations.md under its name. <see cref="KnownLimitSpecs"/> compares the two lists.
/// </summary>
internal sealed record KnownLimit(string Name)
{
    [ThreadStatic]
    private static HashSet<string>? _used;

    /// <summary>Runs a simulation on this thread, and returns the names of the limits that it needed.</summary>
    public static HashSet<string> UsedBy(Action run)
    {
        HashSet<string> used = _used = [];
        run();
        _used = null;
        return used;
    }

    /// <summary>Counts the limit if it applies. Call it after the rule has failed: <c>holds || Limit.Allows(...)</c>.</summary>
    public bool Allows(bool applies)
    {
        if (applies)
            _used?.Add(Name);
        return applies;
    }
}
