using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Http.Admin.Replication;

/// <summary>The rows of replication, as administrators see them. A sum promises no more than its slowest bucket.</summary>
public static class ReplicationViews
{
    /// <summary>One sum for each remote and for each key, so that its size does not grow with the buckets.</summary>
    public static ReplicationReport Sums(ReplicationRows rows)
        => Report(rows, [.. ByRemote(rows).Select(links => Outgoing([.. links], rows, sum: true))], _ => true);

    /// <param name="rows">What was read.</param>
    /// <param name="outgoing">The lines of what is sent.</param>
    /// <param name="sums">True for a key whose buckets are shown as one.</param>
    internal static ReplicationReport Report(
        ReplicationRows rows, List<OutgoingReplication> outgoing, Func<ReplicationKeyRow, bool> sums)
    {
        SiteView site = rows.Site;
        string[] warnings =
        [
            .. site.Warnings,
            .. ByRemote(rows).SelectMany(links => ReplicationWarnings.Of([.. links], rows)),
            .. SharedTargets.Warnings(rows),
        ];

        return new ReplicationReport(outgoing, Incoming(rows, sums), warnings)
        {
            Site = site.Row.Role == SiteRole.SiteNone
                ? null
                : new ReplicationSite(site.RoleName, site.Row.Era, site.Row.Remote, site.UntilMs is { } ms ? TimeOf(ms) : null),
        };
    }

    /// <summary>The links of each line of a status.</summary>
    internal static IEnumerable<ReplicationStreamRow[]> Lines(ReplicationRows rows, bool sumsSite) =>
        from link in rows.Links
        orderby !link.Site
        group link by (link.Remote, link.Site && sumsSite ? 0 : link.Id) into line
        select line.ToArray();

    internal static OutgoingReplication Outgoing(ReplicationStreamRow[] links, ReplicationRows rows, bool sum)
    {
        ReplicationStreamRow[] blocked = [.. links.Where(IsBlocked).OrderBy(link => link.ErrorSinceMs)];
        ReplicationStreamRow first = links[0];
        long readMs = rows.ReadMs;

        // The time of a whole site also waits for its settings.
        long? limitMs = sum && first.Site ? rows.Site.UntilMs : readMs;
        long oldestMs = Math.Min(limitMs ?? readMs, links.Min(link => OldestMs(link, readMs)));
        return new OutgoingReplication(sum ? null : first.Bucket, first.Remote, sum ? null : first.Target, StateOf(links))
        {
            Site = links.Any(link => link.Site),
            Buckets = links.Length,
            Paused = links.Count(link => link.Paused),
            Blocked = blocked.Length,
            Disabled = links.Count(link => rows.Disabled.Contains(link.Id)),
            Held = links.Sum(link => link.Held),
            Deleted = links.Count(link => link.State == ReplicationStreamState.Draining),
            CompleteUntil = limitMs is not null && links.All(link => link.CompleteUntilMs(readMs) is not null)
                ? TimeOf(oldestMs)
                : null,
            LagSeconds = (readMs - oldestMs) / 1000.0,
            Waiting = links.Sum(link => link.Backlog),
            WaitingBytes = links.Sum(link => link.BacklogBytes),
            Failed = links.Sum(link => link.Failing),
            Error = ReplicationFaults.Of(blocked.FirstOrDefault()?.Error),
            ErrorSince = blocked is [var longest, ..] ? TimeOf(longest.ErrorSinceMs) : null,
            Sent = links.Sum(link => link.Sent),
            SentBytes = links.Sum(link => link.SentBytes),
            Kept = links.Sum(link => link.Kept),
            Degraded = links.Sum(link => link.Degraded),
            Comparing = Comparison([.. links.Select(link => link.Check).OfType<StreamComparison>()]),
            Compared = Comparison([.. links.Select(link => link.Checked).OfType<StreamComparison>()]),
        };
    }

    internal static UnsentVersion Unsent(ReplicationStreamRow link, BacklogVersion one) => new(
        link.Bucket, one.Backlog.Key, (one.Version ?? one.Backlog.Removed) is { } row ? VersionId.Format(row) : IdOf(one.Backlog.Slot),
        !one.Backlog.Live, TimeOf(one.Backlog.SinceMs), ReplicationFaults.Of(one.Backlog.Error));

    internal static DegradedVersion Degraded(ReplicationStreamRow link, BacklogVersion one) => new(
        link.Bucket, one.Backlog.Key, one.Version is { } row ? VersionId.Format(row) : IdOf(one.Backlog.Slot),
        [.. one.Copy?.Dropped ?? []]);

    internal static ReplicationFinding Finding(ReplicationStreamRow link, Finding found) => new(
        found.Kind switch
        {
            FindingKind.FindingMissing => "missing",
            FindingKind.FindingBehind => "behind",
            FindingKind.FindingChanged => "changed",
            FindingKind.FindingExtra => "extra",
            _ => "damaged",
        },
        link.Bucket, link.Remote, link.Target, found.Key,
        found.VersionId.Length > 0 ? found.VersionId : IdOf(found.Slot), found.Text);

    // The other cluster says some of these times, so they may be anything.
    internal static DateTimeOffset TimeOf(long ms)
        => DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(ms, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    // A site tells its time once for all buckets.
    private static IncomingReplication[] Incoming(ReplicationRows rows, Func<ReplicationKeyRow, bool> sums) =>
    [
        .. from one in rows.InboundStreams
           group one by (one.Key.Name, one.Key.Site, Id: sums(one.Key) ? 0 : one.Inlet.Id) into line
           let alone = sums(line.First().Key) ? null : line.First().Inlet
           let untilMs = line.Key.Site ? rows.Site.UntilMs ?? 0 : line.Min(one => one.Inlet.UntilMs)
           let heardMs = line.Key.Site ? rows.Site.Row.HeardMs : line.Max(one => one.Inlet.HeardMs)
           select new IncomingReplication(
               alone?.Bucket, line.Key.Name, alone?.Source, line.Key.Site, line.Count(), untilMs > 0 ? TimeOf(untilMs) : null,
               untilMs > 0 ? Math.Max(0, rows.ReadMs - untilMs) / 1000.0 : null, heardMs > 0 ? TimeOf(heardMs) : null),
    ];

    private static IEnumerable<IGrouping<string, ReplicationStreamRow>> ByRemote(ReplicationRows rows)
        => rows.Links.GroupBy(link => link.Remote).OrderBy(links => links.Key, StringComparer.Ordinal);

    private static bool IsBlocked(ReplicationStreamRow link) => link.Error is { Fault: not ReplicationFaultKind.None };

    private static string IdOf(Position? slot) => slot is null ? VersionId.Null : VersionId.Format(slot);

    // A link that lists has no time to promise. What waits there still gets old, and an alert must see that.
    private static long OldestMs(ReplicationStreamRow link, long readMs)
        => (link.Scanning ? new ReplicationStreamRow(link) { Scanning = false } : link).CompleteUntilMs(readMs) ?? readMs;

    private static string StateOf(ReplicationStreamRow[] links)
        => links.Any(link => link.Paused) ? "paused"
            : links.Any(IsBlocked) ? "blocked"
            : links.Any(link => link.Failing > 0) ? "failing"
            : links.Any(link => link.Scanning) ? "listing"
            : links.Any(link => link.Backlog > 0) ? "sending"
            : "current";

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
