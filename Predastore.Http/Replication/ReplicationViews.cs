using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Actors.Sites;
using Predastore.Http.Admin.Replication;
using static Predastore.Http.Admin.Replication.ReplicationText;

namespace Predastore.Http.Replication;

/// <summary>Builds the status reports of replication. A total reports the recovery point of its slowest bucket.</summary>
public static class ReplicationViews
{
    /// <summary>One total for each remote and each key, so that the report does not grow with the number of buckets.</summary>
    public static ReplicationReport Sums(ReplicationRows rows)
        => Report(rows, [.. ByRemote(rows).Select(group => Outgoing(group, rows))], _ => true);

    /// <param name="rows">What was read.</param>
    /// <param name="outgoing">The status of the outgoing streams.</param>
    /// <param name="sums">True for a key whose buckets are reported as one total.</param>
    internal static ReplicationReport Report(
        ReplicationRows rows, List<OutgoingReplication> outgoing, Func<ReplicationKeyRow, bool> sums)
    {
        SiteView site = rows.Site;
        Problem[] problems =
        [
            .. site.Problems,
            .. ByRemote(rows).SelectMany(group => ReplicationProblems.Of(group, rows)),
            .. SharedTargets.Warnings(rows).Select(text => ProblemKinds.ReplicationShared.Of("replication", text)),
        ];

        var incoming = Incoming(rows, sums);
        return new ReplicationReport(outgoing, incoming, [.. problems.Select(problem => problem.Message)])
        {
            Problems = [.. problems, .. ReplicationProblems.Silent(incoming, TimeOf(rows.ReadMs))],
            Site = site.Row.Role == SiteRole.SiteNone
                ? null
                : new ReplicationSite(site.RoleName, site.Row.Era, site.Row.Remote, site.UntilMs is { } ms ? TimeOf(ms) : null),
        };
    }

    /// <summary>The streams of each line of the status.</summary>
    internal static IEnumerable<StreamGroup> Groups(ReplicationRows rows, bool sumsSite)
    {
        ILookup<bool, ReplicationStreamRow> isSummed = rows.Streams.ToLookup(stream => sumsSite && stream.Site);
        return Totals(isSummed[true], rows)
            .Concat(isSummed[false].OrderBy(stream => (!stream.Site, stream.Id)).Select(StreamGroup.Of));
    }

    internal static OutgoingReplication Outgoing(StreamGroup group, ReplicationRows rows)
    {
        (ReplicationStreamRow[] streams, long readMs) = (group.Streams, rows.ReadMs);
        ReplicationStreamRow[] blocked = [.. streams.Where(IsBlocked).OrderBy(stream => stream.ErrorSinceMs)];
        ReplicationStreamRow? single = group.IsTotal ? null : streams[0];
        StreamTotals? ofSite = group.IsTotal ? rows.SiteTotals.GetValueOrDefault(group.Remote) : null;
        StreamTotals totals = streams.Where(stream => ofSite is null || !stream.Site)
            .Aggregate(ofSite?.Clone() ?? new StreamTotals(), (sum, stream) => sum.Add(stream));
        bool isOfSite = ofSite is not null || streams.Any(stream => stream.Site);

        // The recovery point of a whole site also depends on its settings.
        long? limitMs = group.IsTotal && isOfSite ? rows.Site.UntilMs : readMs;
        long oldestMs = streams.Select(stream => OldestMs(stream, readMs)).Append(limitMs ?? readMs).Min();
        return new OutgoingReplication(single?.Bucket, group.Remote, single?.Target, StateOf(streams))
        {
            Site = isOfSite,
            Buckets = (int)totals[StreamSum.Streams],
            Paused = streams.Count(stream => stream.Paused),
            Blocked = blocked.Length,
            Disabled = streams.Count(stream => rows.Disabled.Contains(stream.Id)),
            Held = totals[StreamSum.Held],
            Deleted = streams.Count(stream => stream.State == ReplicationStreamState.Draining),
            CompleteUntil = limitMs is not null && streams.All(stream => stream.CompleteUntilMs(readMs) is not null)
                ? TimeOf(oldestMs)
                : null,
            LagSeconds = (readMs - oldestMs) / 1000.0,
            Waiting = streams.Sum(stream => stream.Backlog),
            WaitingBytes = streams.Sum(stream => stream.BacklogBytes),
            Failed = streams.Sum(stream => stream.Failing),
            Error = ReplicationFaults.Of(blocked.FirstOrDefault()?.Error),
            ErrorSince = blocked is [var longest, ..] ? TimeOf(longest.ErrorSinceMs) : null,
            Sent = totals[StreamSum.Sent],
            SentBytes = totals[StreamSum.SentBytes],
            Kept = totals[StreamSum.Kept],
            Degraded = totals[StreamSum.Degraded],
            Comparing = Comparison(streams.Select(stream => stream.Check)),
            Compared = Comparison(totals),
        };
    }

    internal static UnsentVersion Unsent(ReplicationStreamRow stream, BacklogVersion one) => new(
        stream.Bucket, one.Backlog.Key,
        (one.Version ?? one.Backlog.Removed) is { } row ? VersionId.Format(row) : IdOf(one.Backlog.Slot),
        !one.Backlog.Live, TimeOf(one.Backlog.SinceMs), ReplicationFaults.Of(one.Backlog.Error));

    internal static DegradedVersion Degraded(ReplicationStreamRow stream, BacklogVersion one) => new(
        stream.Bucket, one.Backlog.Key, one.Version is { } row ? VersionId.Format(row) : IdOf(one.Backlog.Slot),
        [.. one.Copy?.Dropped ?? []]);

    internal static ReplicationFinding Finding(ReplicationStreamRow stream, Finding found) => new(
        found.Kind switch
        {
            FindingKind.FindingMissing => "missing",
            FindingKind.FindingBehind => "behind",
            FindingKind.FindingChanged => "changed",
            FindingKind.FindingExtra => "extra",
            _ => "damaged",
        },
        stream.Bucket, stream.Remote, stream.Target, found.Key,
        found.VersionId.Length > 0 ? found.VersionId : IdOf(found.Slot), found.Text);

    // A site reports one recovery point for all buckets.
    private static IncomingReplication[] Incoming(ReplicationRows rows, Func<ReplicationKeyRow, bool> sums) =>
    [
        .. from one in rows.InboundStreams
           group one by (one.Key.Name, one.Key.Site, Id: sums(one.Key) ? 0 : one.Inbound.Id) into grouped
           let single = sums(grouped.First().Key) ? null : grouped.First().Inbound
           let untilMs = grouped.Key.Site ? rows.Site.UntilMs ?? 0 : grouped.Min(one => one.Inbound.UntilMs)
           let heardMs = grouped.Key.Site ? rows.Site.Row.HeardMs : grouped.Max(one => one.Inbound.HeardMs)
           let count = (int)rows.SiteInbound.GetValueOrDefault(grouped.First().Key.Id, grouped.Count())
           select new IncomingReplication(
               single?.Bucket, grouped.Key.Name, single?.Source, grouped.Key.Site, count, untilMs > 0
                   ? TimeOf(untilMs)
                   : null,
               untilMs > 0 ? Math.Max(0, rows.ReadMs - untilMs) / 1000.0 : null, heardMs > 0 ? TimeOf(heardMs) : null),
    ];

    private static IEnumerable<StreamGroup> ByRemote(ReplicationRows rows) => Totals(rows.Streams, rows);

    // One for each remote. A summary may list no stream to the other site.
    private static IEnumerable<StreamGroup> Totals(IEnumerable<ReplicationStreamRow> streams, ReplicationRows rows)
    {
        ILookup<string, ReplicationStreamRow> byRemote = streams.ToLookup(stream => stream.Remote);
        return byRemote.Select(group => group.Key).Union(rows.SiteTotals.Keys).Order(StringComparer.Ordinal)
            .Select(remote => new StreamGroup(remote, [.. byRemote[remote]], IsTotal: true));
    }

    private static bool IsBlocked(ReplicationStreamRow stream) => stream.Error is { Fault: not ReplicationFaultKind.None };

    private static string IdOf(Position? slot) => slot is null ? VersionId.Null : VersionId.Format(slot);

    // A stream that is scanning has no recovery point. Its backlog still ages, and an alert must see that.
    private static long OldestMs(ReplicationStreamRow stream, long readMs)
        => (stream.Scanning ? new ReplicationStreamRow(stream) { Scanning = false } : stream).CompleteUntilMs(readMs) ?? readMs;

    private static string StateOf(ReplicationStreamRow[] streams) => streams switch
    {
        _ when streams.Any(stream => stream.Paused) => "paused",
        _ when streams.Any(IsBlocked) => "blocked",
        _ when streams.Any(stream => stream.Failing > 0) => "failing",
        _ when streams.Any(stream => stream.Scanning) => "listing",
        _ when streams.Any(stream => stream.Backlog > 0) => "sending",
        _ => "current",
    };

    internal static ReplicationComparison? Comparison(IEnumerable<StreamComparison?> checks)
        => Comparison(checks.Aggregate(new StreamTotals(), (totals, check) => totals.Add(check)));

    private static ReplicationComparison? Comparison(StreamTotals totals) => totals[StreamSum.Comparisons] == 0 ? null : new(
        TimeOf(totals.StartedMs), totals.EndedMs > 0 ? TimeOf(totals.EndedMs) : null, totals[StreamSum.ShallowComparisons] == 0,
        (int)totals[StreamSum.Comparisons], totals[StreamSum.Compared], totals[StreamSum.Mended], totals[StreamSum.Left],
        totals[StreamSum.Extra])
    {
        Repair = totals[StreamSum.ComparisonsWithoutRepair] == 0,
        Skipped = totals[StreamSum.ComparisonsWithoutSkips] == 0 ? Skipped(totals) : null,
        Unverified = (int)totals[StreamSum.EmptyComparisons],
    };

    private static SkippedVersions Skipped(StreamTotals totals)
    {
        return new SkippedVersions(
            Sum(SkipReason.SkipNoRule), Sum(SkipReason.SkipOlderThanRule), Sum(SkipReason.SkipWaiting),
            Sum(SkipReason.SkipTargetClients), Sum(SkipReason.SkipCustomerKey), Sum(SkipReason.SkipNotCurrent),
            Sum(SkipReason.SkipUnsupported));

        long Sum(SkipReason reason) => totals[StreamSum.Skipped + (int)reason];
    }
}

/// <summary>The streams of one line of the status: a single one, or those to a remote.</summary>
internal sealed record StreamGroup(string Remote, ReplicationStreamRow[] Streams, bool IsTotal)
{
    public static StreamGroup Of(ReplicationStreamRow stream) => new(stream.Remote, [stream], IsTotal: false);
}
