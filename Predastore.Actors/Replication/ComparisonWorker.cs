using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Replication;

/// <summary>
/// Compares the versions of a replication stream with its target, range by range (<c>replication verify</c>).
/// <para>
/// Clients keep writing meanwhile, so a difference is reported only if the version had no backlog entry and did not change
/// during the comparison. The cursor is stored in the stream's row, so a new leader resumes the comparison.
/// </para>
/// </summary>
internal static class ComparisonWorker
{
    private const int RangesPerStepMax = 8;
    private static readonly TimeSpan ThrottleMax = TimeSpan.FromSeconds(10);

    /// <summary>Compares the next few ranges. It stops early if the comparison was restarted, or another node moved it.</summary>
    public static async Task StepAsync(
        ReplicationMetadata metadata, StreamComparison comparison, TimeProvider time, CancellationToken cancel)
    {
        ByteString cursor = comparison.Place;
        for (int ranges = 0; ranges < RangesPerStepMax; ranges++)
        {
            long startedAt = time.GetTimestamp();
            var query =
                new ListLinked { Link = metadata.Id, After = cursor, Limit = ReplicationLimits.ItemsMax, Uncovered = true };
            if (await metadata.ReadAsync(new Query { ListLinked = query }, cancel).ConfigureAwait(false) is not { } read
                || read.View.Stream is not { Scanning: false, Check: { } current }
                || current.Place != cursor || current.StartedMs != comparison.StartedMs)
                return;

            cursor = await CompareRangeAsync(metadata, read, query, cancel).ConfigureAwait(false);
            if (cursor.IsEmpty)
                return;

            // A comparison is not urgent, so it leaves half of the time to clients.
            TimeSpan elapsed = time.GetElapsedTime(startedAt);
            await time.PauseAsync(elapsed < ThrottleMax ? elapsed : ThrottleMax, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>True if a version lies at or before a cursor. An empty cursor is the end of the bucket.</summary>
    public static bool IsWithin(VersionRow row, ByteString until)
        => until.IsEmpty || KeySchema.PlaceOf(row).AsSpan().SequenceCompareTo(until.Span) <= 0;

    private static bool IsExtra(Finding finding) => finding.Kind == FindingKind.FindingExtra;

    // Returns the cursor up to which the range was compared.
    private static async Task<ByteString> CompareRangeAsync(
        ReplicationMetadata metadata, ReplicationRead read, ListLinked query, CancellationToken cancel)
    {
        StreamComparison comparison = read.View.Stream.Check;
        IList<BacklogVersion> versions = read.Page.Links.Versions;
        ILookup<bool, BacklogVersion> isExpected = versions.ToLookup(one => one.IsCovered || one.Copy is { Id.Length: > 0 });
        var range = new ReplicatedRange(query.After, read.Page.NextCursor, [.. isExpected[true]], comparison.Deep)
        {
            Repair = comparison.Repair,
            Uncovered = [.. isExpected[false]],
        };
        ComparisonResult result = await read.Remote.Target.CompareAsync(read.View, range, cancel).ConfigureAwait(false);
        if (read.View.Stream.Site && result.Findings.Any(IsExtra))
            result = await ConfirmExtrasAsync(metadata, read, range, result, cancel).ConfigureAwait(false);
        var tally = new RangeTally(range, result);
        List<Finding> findings = await StableFindingsAsync(
            metadata, query, versions, result with { Findings = tally.Findings }, cancel).ConfigureAwait(false);

        // Only the last command advances the cursor, so an interrupted range is compared again.
        List<List<Finding>> chunks = [.. CommandSize.Split(findings).DefaultIfEmpty([])];
        foreach (List<Finding> chunk in chunks)
        {
            var report = new ComparedRange
            {
                StartedMs = comparison.StartedMs,
                After = query.After,
                Until = result.Until,
                Compared = tally.Compared,
                Skipped = read.Page.Cluster.FeatureLevel >= Feature.FullComparisons ? tally.Skipped : null,
                Findings = { chunk },
                More = chunk != chunks[^1],
            };
            await metadata.ChangeAsync(new ChangeLink { Compared = report }, cancel).ConfigureAwait(false);
        }

        return result.Until;
    }

    // Extra versions can block a switchover, so one whose deletion was merely in flight must not be reported.
    private static async Task<ComparisonResult> ConfirmExtrasAsync(
        ReplicationMetadata metadata, ReplicationRead read, ReplicatedRange range, ComparisonResult first,
        CancellationToken cancel)
    {
        HashSet<Finding> extras = [];
        foreach (Finding extra in first.Findings.Where(IsExtra))
        {
            if (!await IsInBacklogAsync(metadata, extra, cancel).ConfigureAwait(false))
                extras.Add(extra);
        }

        ReplicatedRange shallow = range with { Deep = false, Repair = false };
        ComparisonResult second = await read.Remote.Target.CompareAsync(read.View, shallow, cancel).ConfigureAwait(false);
        extras.IntersectWith(second.Findings);
        return first with { Findings = [.. first.Findings.Where(one => !IsExtra(one) || extras.Contains(one))] };
    }

    private static async Task<bool> IsInBacklogAsync(ReplicationMetadata metadata, Finding finding, CancellationToken cancel)
    {
        var query = new Query { ListBacklog = new ListBacklog { Link = metadata.Id, Key = finding.Key } };
        await foreach (QueryResult page in query.PagesAsync(ReadAsync).ConfigureAwait(false))
        {
            if (page.Links?.Versions.Any(row => Equals(row.Backlog.Slot, finding.Slot)) == true)
                return true;
        }

        return false;

        async Task<QueryResult> ReadAsync(Query next)
            => (await metadata.ReadAsync(next, cancel).ConfigureAwait(false))?.Page ?? new QueryResult();
    }

    // Reads the range again, and drops the findings about versions that were in the backlog or have changed meanwhile.
    private static async Task<List<Finding>> StableFindingsAsync(
        ReplicationMetadata metadata, ListLinked query, IEnumerable<BacklogVersion> versions, ComparisonResult result,
        CancellationToken cancel)
    {
        if (result.Findings.Count == 0)
            return [];
        var reread = new ListLinked(query) { Until = result.Until, Limit = 0 };
        ReplicationRead? read = await metadata.ReadAsync(new Query { ListLinked = reread }, cancel).ConfigureAwait(false);
        ILookup<(string, Position?), BacklogVersion> before = BySlot(versions), after = BySlot(read?.Page.Links.Versions ?? []);
        return [.. result.Findings.Where(IsStable)];

        bool IsStable(Finding finding)
        {
            BacklogVersion? was = before[(finding.Key, finding.Slot)].FirstOrDefault();
            BacklogVersion? now = after[(finding.Key, finding.Slot)].FirstOrDefault();
            return IsExtra(finding)
                ? was is null && now is null
                : was is { Backlog: null } && now is { Backlog: null } && was.Version.Equals(now.Version);
        }
    }

    private static ILookup<(string, Position?), BacklogVersion> BySlot(IEnumerable<BacklogVersion> versions)
        => versions.ToLookup(one => (one.Version.Key, one.Version.Slot));
}
