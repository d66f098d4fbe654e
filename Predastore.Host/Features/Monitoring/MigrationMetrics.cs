using System.Diagnostics.Metrics;
using Predastore.Actors.Metadata;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Metrics of the moves from each remote. They come from rows, so only the leader shows them.</summary>
internal static class MigrationMetrics
{
    /// <param name="meter">Gets the gauges.</param>
    /// <param name="ask">Answers null unless this node leads.</param>
    public static void AddTo(Meter meter, Func<Query, QueryResult?> ask)
    {
        Add("buckets", null, "Buckets that are being migrated.", _ => 1);
        Add("remaining_versions", null, "Versions whose data has not been copied from "
            + "the migration source yet.", move => move.RemoteVersions);
        Add("remaining", "By", "Bytes that have not been copied from the migration source yet.", move => move.RemoteBytes);
        Add("failing_versions", null, "Versions whose last copy attempt failed.", move => move.Failing);
        Add("blocked_buckets", null, "Buckets whose migration source is unavailable.", move => move.IsSourceUnusable ? 1 : 0);

        void Add(string name, string? unit, string description, Func<MigrationRow, long> value)
            => meter.CreateObservableGauge($"predastore.moving_in.{name}", () => Measure(ask, value), unit, description);
    }

    private static IEnumerable<Measurement<long>> Measure(Func<Query, QueryResult?> ask, Func<MigrationRow, long> value)
        => RunningMigrations.ByRemote(ask).Select(
            moves => new Measurement<long>(moves.Value.Sum(value), new KeyValuePair<string, object?>("remote", moves.Key)));
}
