namespace Predastore.Actors.Metadata;

/// <summary>How much is damaged or lost, for the status and the metrics. It reads only counters.</summary>
/// <param name="Damaged">Data rows that lack shards, and are not lost.</param>
/// <param name="Lost">
/// The versions, uploads and history rows that the last scan has found with lost data. Before the first scan, the data rows.
/// </param>
/// <param name="GivenUp">Lost data rows that were given up, and that a lock keeps.</param>
public sealed record DamageCounts(long Damaged, long Lost, long GivenUp)
{
    /// <param name="rows">The answer to <see cref="GetCluster"/>.</param>
    public static DamageCounts Of(QueryResult rows)
    {
        LossCounters loss = rows.Counters.Loss ?? new LossCounters();
        long lacking = rows.Shapes.Where(shape => DataShape.Parse(shape.Shape).Lacks > 0).Sum(shape => (long)shape.Rows);
        ulong lost = loss.Survey is { FirstRow.IsEmpty: false } survey
            ? survey.Versions + survey.Uploads + survey.History
            : loss.LostRows;
        return new(Math.Max(0, lacking - (long)loss.LostRows), loss.NeedsDecision ? (long)lost : 0, (long)loss.GivenUpRows);
    }
}
