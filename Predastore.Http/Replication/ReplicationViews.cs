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
        => Report(rows, [.. ByRemote(rows).Select(streams => Outgoing([.. streams], rows, sum: true))], _ => true);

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
            .. ByRemote(rows).SelectMany(streams => ReplicationProblems.Of([.. streams], rows)),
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
    internal static IEnumerable<ReplicationStreamRow[]> Groups(ReplicationRows rows, bool sumsSite) =>
        from stream in rows.Streams
        orderby !stream.Site
        group stream by (stream.Remote, stream.Site && sumsSite ? 0 : stream.Id) into grouped
        select grouped.ToArray();

    internal static OutgoingReplication Outgoing(ReplicationStreamRow[] streams, ReplicationRows rows, bool sum)
    {
        ReplicationStreamRow[] blocked = [.. streams.Where(IsBlocked).OrderBy(stream => stream.ErrorSinceMs)];
        ReplicationStreamRow first = streams[0];
        long readMs = rows.ReadMs;

        // The recovery point of a whole site also depends on its settings.
        long? limitMs = sum && first.Site ? rows.Site.UntilMs : readMs;
        long oldestMs = Math.Min(limitMs ?? readMs, streams.Min(stream => OldestMs(stream, readMs)));
        return new OutgoingReplication(sum ? null : first.Bucket, first.Remote, sum ? null : first.Target, StateOf(streams))
        {
            Site = streams.Any(stream => stream.Site),
            Buckets = streams.Length,
            Paused = streams.Count(stream => stream.Paused),
            Blocked = blocked.Length,
            Disabled = streams.Count(stream => rows.Disabled.Contains(stream.Id)),
            Held = streams.Sum(stream => stream.Held),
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
            Sent = streams.Sum(stream => stream.Sent),
            SentBytes = streams.Sum(stream => stream.SentBytes),
            Kept = streams.Sum(stream => stream.Kept),
            Degraded = streams.Sum(stream => stream.Degraded),
            Comparing = Comparison([.. streams.Select(stream => stream.Check).OfType<StreamComparison>()]),
            Compared = Comparison([.. streams.Select(stream => stream.Checked).OfType<StreamComparison>()]),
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
           select new IncomingReplication(
               single?.Bucket, grouped.Key.Name, single?.Source, grouped.Key.Site, grouped.Count(), untilMs > 0
                   ? TimeOf(untilMs)
                   : null,
               untilMs > 0 ? Math.Max(0, rows.ReadMs - untilMs) / 1000.0 : null, heardMs > 0 ? TimeOf(heardMs) : null),
    ];

    private static IEnumerable<IGrouping<string, ReplicationStreamRow>> ByRemote(ReplicationRows rows)
        => rows.Streams.GroupBy(stream => stream.Remote).OrderBy(streams => streams.Key, StringComparer.Ordinal);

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

    internal static ReplicationComparison? Comparison(StreamComparison[] checks) => checks.Length == 0 ? null : new(
        TimeOf(checks.Min(check => check.StartedMs)), checks.Min(check => check.EndedMs) is > 0 and long ms ? TimeOf(ms) : null,
        checks.All(check => check.Deep), checks.Length, checks.Sum(check => check.Compared), checks.Sum(check => check.Mended),
        checks.Sum(check => check.Left), checks.Sum(check => check.Extra))
    {
        Repair = checks.All(check => check.Repair),
        Skipped = checks.All(check => check.Skipped is not null) ? Skipped(checks) : null,
        Unverified = checks.Count(check => check is { EndedMs: > 0, Compared: 0, Skipped.OfSource: > 0 }),
    };

    private static SkippedVersions Skipped(StreamComparison[] checks)
    {
        return new SkippedVersions(
            Sum(SkipReason.SkipNoRule), Sum(SkipReason.SkipOlderThanRule), Sum(SkipReason.SkipWaiting),
            Sum(SkipReason.SkipTargetClients), Sum(SkipReason.SkipCustomerKey), Sum(SkipReason.SkipNotCurrent),
            Sum(SkipReason.SkipUnsupported));

        long Sum(SkipReason reason) => checks.Sum(check => check.Skipped.Of(reason));
    }
}
