using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Replication;

/// <summary>Compares the next range of a link's versions with its target. The place is in the row of the link.</summary>
internal static class ComparisonWorker
{
    private const int RangesMax = 8;
    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(10);

    public static async Task StepAsync(ReplicationMetadata rows, StreamComparison check, TimeProvider time, CancellationToken cancel)
    {
        ByteString after = check.Place;
        for (int ranges = 0; ranges < RangesMax; ranges++)
        {
            long begun = time.GetTimestamp();
            var query = new ListLinked { Link = rows.Id, After = after, Limit = ReplicationLimits.ItemsMax, Uncovered = true };
            if (await rows.ReadAsync(new Query { ListLinked = query }, cancel).ConfigureAwait(false) is not { } read
                || read.View.Link is not { Scanning: false, Check: { } now } || now.Place != after
                || now.StartedMs != check.StartedMs)
                return;
            ILookup<bool, BacklogVersion> isThere = read.Page.Links.Versions
                .ToLookup(one => one.IsCovered || one.Copy is { Id.Length: > 0 });
            var range = new ReplicatedRange(after, read.Page.NextCursor, [.. isThere[true]], now.Deep)
            {
                Repair = now.Repair,
                Uncovered = [.. isThere[false]],
            };
            Compared compared = await read.End.Target.CompareAsync(read.View, range, cancel).ConfigureAwait(false);
            if (read.View.Link.Site && compared.Findings.Any(IsExtra))
                compared = await ConfirmExtrasAsync(rows, read, range, compared, cancel).ConfigureAwait(false);
            var tally = new RangeTally(range, compared);
            List<Finding> findings = await ConfirmAsync(
                rows, query, read.Page.Links.Versions, compared with { Findings = tally.Findings }, cancel).ConfigureAwait(false);

            // The place moves with the last command, so a step that breaks before it is made again.
            List<List<Finding>> chunks = [.. ReplicationMetadata.Chunks(findings, finding => finding).DefaultIfEmpty([])];
            foreach (List<Finding> chunk in chunks)
            {
                var report = new ComparedRange { StartedMs = now.StartedMs, After = after, Findings = { chunk } };
                (report.Until, report.Compared, report.More) = (compared.Until, tally.Compared, chunk != chunks[^1]);
                report.Skipped = read.Page.Cluster.FeatureLevel >= Feature.FullComparisons ? tally.Skipped : null;
                await rows.ChangeAsync(new ChangeLink { Compared = report }, cancel).ConfigureAwait(false);
            }

            if ((after = compared.Until).IsEmpty)
                return;

            // A comparison is in no hurry, so it leaves half of the time to clients.
            await time.PauseAsync(time.GetElapsedTime(begun) is var took && took < RestMax ? took : RestMax, cancel)
                .ConfigureAwait(false);
        }
    }

    public static bool IsWithin(VersionRow row, ByteString until)
        => until.IsEmpty || KeySchema.PlaceOf(row).AsSpan().SequenceCompareTo(until.Span) <= 0;

    private static bool IsExtra(Finding finding) => finding.Kind == FindingKind.FindingExtra;

    // Extra versions can block a switchover, so one whose deletion was merely on its way must not count.
    private static async Task<Compared> ConfirmExtrasAsync(
        ReplicationMetadata rows, ReplicationRead read, ReplicatedRange range, Compared first, CancellationToken cancel)
    {
        HashSet<Finding> extras = [];
        foreach (Finding extra in first.Findings.Where(IsExtra))
        {
            var query = new Query { ListBacklog = new ListBacklog { Link = rows.Id, Key = extra.Key } };
            ReplicationRead? due = await rows.ReadAsync(query, cancel).ConfigureAwait(false);
            if (due?.Page.Links.Versions.Any(row => Equals(row.Backlog.Slot, extra.Slot)) != true)
                extras.Add(extra);
        }

        Compared second = await read.End.Target.CompareAsync(read.View, range with { Deep = false, Repair = false }, cancel)
            .ConfigureAwait(false);
        extras.IntersectWith(second.Findings);
        return first with { Findings = [.. first.Findings.Where(one => !IsExtra(one) || extras.Contains(one))] };
    }

    // A version that was due, or has changed during the comparison, may differ.
    private static async Task<List<Finding>> ConfirmAsync(
        ReplicationMetadata rows, ListLinked query, IEnumerable<BacklogVersion> versions, Compared compared, CancellationToken cancel)
    {
        if (compared.Findings.Count == 0)
            return [];
        var again = new ListLinked(query) { Until = compared.Until, Limit = 0 };
        ReplicationRead? read = await rows.ReadAsync(new Query { ListLinked = again }, cancel).ConfigureAwait(false);
        ILookup<(string, Position?), BacklogVersion> before = BySlot(versions), after = BySlot(read?.Page.Links.Versions ?? []);
        return
        [
            .. from finding in compared.Findings
               let was = before[(finding.Key, finding.Slot)].FirstOrDefault()
               let now = after[(finding.Key, finding.Slot)].FirstOrDefault()
               where finding.Kind == FindingKind.FindingExtra
                   ? was is null && now is null
                   : was is { Backlog: null } && now is { Backlog: null } && was.Version.Equals(now.Version)
               select finding,
        ];
    }

    private static ILookup<(string, Position?), BacklogVersion> BySlot(IEnumerable<BacklogVersion> versions)
        => versions.ToLookup(one => (one.Version.Key, one.Version.Slot));
}
