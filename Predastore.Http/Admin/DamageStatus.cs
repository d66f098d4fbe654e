using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin;

/// <summary>How much data is damaged or lost. <c>damage/list</c> names the objects.</summary>
/// <param name="Damaged">Objects and parts that lack shards and wait for healing.</param>
/// <param name="Lost">
/// Versions, open uploads and entries of the rewind history whose data is lost, and that nobody has restored or given up.
/// </param>
/// <param name="GivenUp">Lost objects and parts that were given up, and that a lock keeps.</param>
public sealed record DamageStatus(long Damaged, long Lost, long GivenUp)
{
    /// <summary>Those of <see cref="Lost"/> that only the rewind history has.</summary>
    public long LostInHistory { get; init; }

    /// <summary>The data records behind <see cref="Lost"/>. Copies share one, and each part has its own.</summary>
    public long LostRecords { get; init; }

    /// <summary>When the loss was found; null without one.</summary>
    public DateTimeOffset? LostSince { get; init; }

    /// <summary>The first lost object, as <c>BUCKET/KEY</c>; null without a loss, and until its name is found.</summary>
    public string? FirstLost { get; init; }

    /// <summary>Null below the feature level that records losses, and without the metadata.</summary>
    public static DamageStatus? Of(QueryResult? rows)
    {
        if (rows is not { Cluster.FeatureLevel: >= Feature.Losses })
            return null;
        (long damaged, long lost, long givenUp) = DamageCounts.Of(rows);
        LossCounters? loss = lost > 0 ? rows.Counters.Loss : null;
        return new DamageStatus(damaged, lost, givenUp)
        {
            LostInHistory = (long)(loss?.Survey?.History ?? 0),
            LostRecords = (long)(rows.Counters.Loss?.LostRows ?? 0),
            LostSince = loss is null ? null : DateTimeOffset.FromUnixTimeMilliseconds(loss.SinceMs),
            FirstLost = loss?.Survey is { FirstRow.IsEmpty: false } survey ? $"{survey.Bucket}/{survey.Key}" : null,
        };
    }
}
