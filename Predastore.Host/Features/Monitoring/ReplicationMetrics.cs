using System.Diagnostics.Metrics;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Replication;

namespace Predastore.Host.Features.Monitoring;

/// <summary>
/// Metrics of replication. They come from rows, so only the leader shows them. Their labels name remotes and keys, which only
/// administrators make, and never buckets.
/// </summary>
/// <param name="ask">Answers null unless this node leads.</param>
/// <param name="time">The clock.</param>
internal sealed class ReplicationMetrics(Func<Query, QueryResult?> ask, TimeProvider time)
{
    // One scrape asks for several numbers of the same rows.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private (long At, Figures? Figures) _last;

    public void AddTo(Meter meter)
    {
        Gauge("buckets", null, "Buckets that are replicated to a remote.", sum => sum.Buckets);
        Gauge("paused_buckets", null, "Buckets whose replication is paused.", sum => sum.Paused);
        Gauge("blocked_buckets", null, "Buckets whose replication is blocked.", sum => sum.Blocked);
        Gauge("lag", "s", "Replication lag: age of the oldest change that has not been replicated.", sum => sum.LagSeconds);
        Gauge("pending_versions", null, "Versions in the replication backlog.", sum => sum.Waiting);
        Gauge("pending", "By", "Bytes in the replication backlog.", sum => sum.WaitingBytes);
        Gauge("failing_versions", null, "Versions whose last replication attempt failed.", sum => sum.Failed);
        Gauge("mended_versions", null, "Versions that the last verification sent again.", sum => sum.Compared?.Mended ?? 0);
        Gauge("differences", null, "Differences that the last verification could not repair.", sum => sum.Compared?.Left ?? 0);
        meter.CreateObservableCounter(
            "predastore.replication.sent_versions", () => OfRemotes(sum => sum.Sent), null, "Versions that were sent.");
        meter.CreateObservableCounter(
            "predastore.replication.sent", () => OfRemotes(sum => sum.SentBytes), "By", "Bytes that were sent.");
        meter.CreateObservableGauge(
            "predastore.replication.incoming_lag", () => OfKeys(key => key.Lag), "s",
            "Age of the recovery point: every earlier change of the source has been received.");
        meter.CreateObservableGauge(
            "predastore.replication.incoming_silence", () => OfKeys(key => key.Silence), "s",
            "Time since the last contact from a replication source.");
        meter.CreateObservableGauge("predastore.site.role", Roles, null, "1 for the role of this site.");
        meter.CreateObservableGauge("predastore.site.era", Era, null,
            "Site epoch. It increases with each switchover or failover.");

        void Gauge(string name, string? unit, string description, Func<OutgoingReplication, double> value)
            => meter.CreateObservableGauge($"predastore.replication.{name}", () => OfRemotes(value), unit, description);
    }

    private static Figures FiguresOf(ReplicationRows rows)
    {
        ReplicationReport sums = ReplicationViews.Sums(rows);
        IEnumerable<OutgoingReplication> unused = rows.Remotes.Except(sums.Outgoing.Select(sum => sum.Remote))
            .Select(remote => new OutgoingReplication(null, remote, null, ""));

        // A source that has promised nothing must not look current, so its numbers count from the making of its key.
        IEnumerable<Source> sources =
            from key in rows.Keys.Values
            let sum = sums.Incoming.FirstOrDefault(one => one.Key == key.Name)
            let untilMs = key.Site ? rows.Site.UntilMs : sum?.CompleteUntil?.ToUnixTimeMilliseconds()
            let heardMs = key.Site ? rows.Site.Row.HeardMs : sum?.Heard?.ToUnixTimeMilliseconds() ?? 0
            select new Source(key.Name, AgeOf(untilMs ?? key.CreatedMs), AgeOf(Math.Max(heardMs, key.CreatedMs)));
        return new Figures([.. sums.Outgoing, .. unused], [.. sources.DistinctBy(source => source.Key)], rows.Site);

        double AgeOf(long ms) => Math.Max(0, rows.ReadMs - ms) / 1000.0;
    }

    private IEnumerable<Measurement<double>> OfRemotes(Func<OutgoingReplication, double> value)
        => Read().Remotes.Select(sum => new Measurement<double>(
            value(sum), new KeyValuePair<string, object?>("remote", sum.Remote)));

    private IEnumerable<Measurement<double>> OfKeys(Func<Source, double> value)
        => Read().Sources.Select(one => new Measurement<double>(
            value(one), new KeyValuePair<string, object?>("source", one.Key)));

    private IEnumerable<Measurement<double>> Roles() => Read().Site is { } site
        ? Enum.GetValues<SiteRole>().Select(role => new Measurement<double>(
            role == site.Row.Role ? 1 : 0, new KeyValuePair<string, object?>("role", SiteView.NameOf(role))))
        : [];

    private IEnumerable<Measurement<double>> Era() => Read().Site is { } site ? [new(site.Row.Era)] : [];

    private Figures Read()
    {
        lock (_lock)
        {
            if (_last.Figures is { } known && time.GetElapsedTime(_last.At) < Fresh)
                return known;
            var rows = new ReplicationRows(time.GetUtcNow().ToUnixTimeMilliseconds(), new ReplicationChoice(), isSummary: true);
            while (rows.Next is { } query && ask(query) is { } answer)
                rows.Take(answer);
            Figures figures = rows.Next is null ? FiguresOf(rows) : new Figures([], [], null);
            _last = (time.GetTimestamp(), figures);
            return figures;
        }
    }

    private sealed record Figures(OutgoingReplication[] Remotes, Source[] Sources, SiteView? Site);

    private sealed record Source(string Key, double Lag, double Silence);
}
