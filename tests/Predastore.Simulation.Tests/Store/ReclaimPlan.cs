namespace Predastore.Simulation.Tests.Store;

/// <summary>What happens to the key that the listings of the source hide behind another.</summary>
internal enum HiddenKeyFate
{
    /// <summary>Clients use it like any other key.</summary>
    Used,

    /// <summary>It is read before the cutover. Then no client uses it until the source has deleted it.</summary>
    Probed,

    /// <summary>As <see cref="Probed"/>, but the key above it is deleted just before the cutover.</summary>
    Uncovered,
}

/// <summary>What a seed draws for a migration that deletes its keys at the source.</summary>
internal sealed record ReclaimPlan
{
    /// <summary>True if the disks are low on space, so that the copy waits for the consent, and then for the deletion.</summary>
    public bool IsFull { get; init; }

    /// <summary>True if the source cannot vouch for some versions for a while, and then finds that a few never existed.</summary>
    public bool HasDoubts { get; init; }

    /// <summary>True if the source sometimes runs again after the cutover, and takes writes.</summary>
    public bool SourceRuns { get; init; }

    /// <inheritdoc cref="SourceBuckets.RoundsTimes"/>
    public bool RoundsTimes { get; init; }

    public HiddenKeyFate HiddenKey { get; init; }

    public static ReclaimPlan Draw(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x7265636c);
        return new()
        {
            IsFull = random.Chance(650),
            HasDoubts = random.Chance(500),
            SourceRuns = random.Chance(500),
            RoundsTimes = random.Chance(500),
            HiddenKey = (HiddenKeyFate)Math.Max(0, random.Next(4) - 1),
        };
    }
}
