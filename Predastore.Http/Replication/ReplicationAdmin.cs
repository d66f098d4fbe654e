using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>The <c>replication</c> admin actions. They only change metadata; the leader's job does the work.</summary>
public sealed partial class ReplicationAdmin(Gate gate)
{
    private const int FailuresMax = 100, FailuresPerGroupMin = 5, FindingsMax = 1000, ConcurrentChanges = 32;
    private const int TargetCharsMax = 255, UnreplicatedNamesMax = 20;

    private readonly AdminRows _rows = new(gate, Feature.Links, "replication");

    public IEnumerable<AdminAction> Actions() =>
    [
        ReplicationActions.Status.By(StatusAsync),
        ReplicationActions.Verify.By(VerifyAsync),
        ReplicationActions.Findings.By(FindingsAsync),
        ReplicationActions.Pause.By((request, cancel) => ChangeAsync(
            request, stream => !stream.Paused, new ChangeLink { Paused = true }, "PauseReplication", cancel)),
        ReplicationActions.Resume.By(ResumeAsync),
        ReplicationActions.Resend.By((request, cancel) => ChangeAsync(
            request, IsActive, new ChangeLink { Rescan = true }, "ResendReplication", cancel)),
        ReplicationActions.Remove.By(RemoveAsync),
        ReplicationActions.Share.By(ShareAsync),
    ];

    /// <summary>Resumes all paused replication, if there is any.</summary>
    public async Task ResumeAllAsync(CancellationToken cancel)
    {
        if ((await ReadAsync(new ReplicationChoice(), cancel)).Streams.Count > 0)
            await ResumeAsync(new ReplicationChoice(), cancel);
    }

    private Task<ReplicationReport> ResumeAsync(ReplicationChoice request, CancellationToken cancel)
        => ChangeAsync(request, stream => stream.Paused, new ChangeLink { Paused = false }, "ResumeReplication", cancel);

    private static bool IsActive(ReplicationStreamRow stream) => stream.State == ReplicationStreamState.Active;

    private static string NameOf(ReplicationStreamRow stream)
        => $"replication of {stream.Bucket} to {stream.Remote}/{stream.Target}";

    private static AdminException NoneFor(ReplicationChoice request) => new(
        AdminFault.NotFound,
        $"There is no replication{(request.Bucket is null ? "" : $" of the bucket {request.Bucket}")}"
            + $"{(request.Remote is null ? "" : $" to {request.Remote}")}. "
            + "Run 's3d admin replication status' to list all replication.");

    private async Task<ReplicationRows> ReadAsync(ReplicationChoice request, CancellationToken cancel, bool isSummary = false)
    {
        if (request.Bucket is "" || request.Remote is "")
            throw new AdminException(AdminFault.Invalid, "The bucket or the remote name is empty. Omit it to select all.");
        return await new ReplicationRows(gate.Time.GetUtcNow().ToUnixTimeMilliseconds(), request, isSummary)
            .ReadAsync(query => _rows.QueryAsync(query, cancel));
    }

    private async Task<ReplicationRows> SelectedAsync(ReplicationChoice request, CancellationToken cancel)
        => await ReadAsync(request, cancel) is { Streams.Count: > 0 } rows ? rows : throw NoneFor(request);

    private async Task<ReplicationReport> StatusAsync(ReplicationChoice request, CancellationToken cancel)
    {
        bool sumsSite = request.Bucket is null;
        ReplicationRows rows = await ReadAsync(request, cancel, sumsSite);
        if (rows is { Streams: [], InboundStreams: [], SiteTotals.Count: 0 } && request != new ReplicationChoice())
            throw NoneFor(request);
        StreamGroup[] groups = [.. ReplicationViews.Groups(rows, sumsSite)];
        int failingGroups = groups.Count(group => group.Streams.Any(stream => stream.Failing > 0));
        int perGroup = Math.Max(FailuresPerGroupMin, FailuresMax / Math.Max(1, failingGroups));
        int failuresLeft = FailuresMax, degradedLeft = FailuresMax;
        int degradedPerGroup = Math.Max(
            FailuresPerGroupMin, FailuresMax / Math.Max(1, rows.Streams.Count(stream => stream.Degraded > 0)));
        List<OutgoingReplication> outgoing = [];
        foreach (StreamGroup group in groups)
        {
            List<UnsentVersion> failures =
                await UnsentAsync(group.Streams, failing: true, Math.Min(perGroup, failuresLeft), cancel);
            failuresLeft -= failures.Count;
            List<DegradedVersion> degraded =
                group.IsTotal ? [] : await DegradedAsync(group.Streams[0], Math.Min(degradedPerGroup, degradedLeft), cancel);
            degradedLeft -= degraded.Count;
            OutgoingReplication status = ReplicationViews.Outgoing(group, rows);
            outgoing.Add(status with { Failures = failures, DegradedVersions = degraded });
        }

        return ReplicationViews.Report(rows, outgoing, key => sumsSite && key.Site) with
        {
            Unreplicated = request == new ReplicationChoice() ? await UnreplicatedAsync(rows, cancel) : null,
        };
    }

    // A standby site gets every bucket.
    private async Task<UnreplicatedBuckets?> UnreplicatedAsync(ReplicationRows rows, CancellationToken cancel)
    {
        if (rows.Streams is [] || rows.Site.Row.Role != SiteRole.SiteNone)
            return null;
        HashSet<string> covered =
        [
            .. rows.Streams.Where(IsActive)
                .Where(stream => !rows.Disabled.Contains(stream.Id) && !rows.Filtered.Contains(stream.Id))
                .Select(stream => stream.Bucket),
            .. rows.InboundStreams.Select(one => one.Inbound.Bucket),
        ];
        List<string> names = await new Query { ListBuckets = new ListBuckets { Brief = true } }
            .PagesAsync(next => _rows.QueryAsync(next, cancel)).SelectMany(page => page.Buckets)
            .Select(bucket => bucket.Name).Where(name => !covered.Contains(name)).ToListAsync(cancel);
        return names is [] ? null : new UnreplicatedBuckets(names.Count, [.. names.Take(UnreplicatedNamesMax)]);
    }

    // The status shows only a sample, so one page is enough.
    private async Task<List<DegradedVersion>> DegradedAsync(ReplicationStreamRow stream, int max, CancellationToken cancel)
    {
        if (stream.Degraded == 0 || max == 0)
            return [];
        var list = new ListBacklog { Link = stream.Id, Degraded = true, Limit = (uint)max };
        QueryResult page = await _rows.QueryAsync(new Query { ListBacklog = list }, cancel);
        return [.. page.Links?.Versions.Select(one => ReplicationViews.Degraded(stream, one)) ?? []];
    }

    private async Task<List<UnsentVersion>> UnsentAsync(
        IEnumerable<ReplicationStreamRow> streams, bool failing, int max, CancellationToken cancel)
    {
        List<UnsentVersion> found = [];
        foreach (ReplicationStreamRow stream in streams.Where(
            stream => (failing ? stream.Failing : stream.Backlog - stream.Failing) > 0))
        {
            if (found.Count >= max)
                break;
            var list = new ListBacklog { Link = stream.Id, Failing = failing, Limit = (uint)(max - found.Count) };
            found.AddRange(await new Query { ListBacklog = list }.PagesAsync(next => _rows.QueryAsync(next, cancel))
                .SelectMany(page => page.Links?.Versions ?? [])
                .Take(max - found.Count)
                .Select(one => ReplicationViews.Unsent(stream, one))
                .ToListAsync(cancel));
        }

        return found;
    }

    private async Task<ReplicationReport> VerifyAsync(ReplicationCheck request, CancellationToken cancel)
    {
        if (request.Repair && gate.Store.FeatureLevel < Feature.FullComparisons)
        {
            throw new AdminException(
                AdminFault.Refused, "A repair needs feature level 4. Finish the upgrade with 's3d admin upgrade finish'.");
        }

        return await ChangeAsync(
            new ReplicationChoice(request.Bucket, request.Remote), IsActive,
            new ChangeLink { Check = new StreamComparison { Deep = request.Deep, Repair = request.Repair } },
            request.Repair ? "RepairReplication" : "VerifyReplication", cancel);
    }

    private async Task<ReplicationShare> ShareAsync(ReplicationShare request, CancellationToken cancel)
    {
        if (request is not { Bucket.Length: > 0, Remote.Length: > 0, Target.Length: > 0 and <= TargetCharsMax })
            throw new AdminException(AdminFault.Invalid, "Specify the bucket, the remote and the target bucket.");
        var consent = new ShareTarget { Bucket = request.Bucket, Remote = request.Remote, Target = request.Target };
        consent.Revoke = request.Revoke;
        await new AdminRows(gate, Feature.TargetClaims, "shared replication targets").ChangeAsync(
            new Command { ShareTarget = consent }, request.Revoke ? "UnshareReplicationTarget" : "ShareReplicationTarget",
            $"bucket {request.Bucket} to replicate to {request.Remote}/{request.Target}", cancel);
        return request;
    }

    private async Task<ReplicationReport> ChangeAsync(
        ReplicationChoice request, Func<ReplicationStreamRow, bool> needsChange, ChangeLink change, string action,
        CancellationToken cancel)
    {
        // Otherwise a safety hold could later pause a stream that is being resumed now.
        if (change.HasPaused && gate.Store.FeatureLevel >= Feature.Links)
            await ReplicationHolds.PauseAndListAsync(gate.Store, cancel);

        foreach (ReplicationStreamRow[] batch in (await SelectedAsync(request, cancel)).Streams.Where(needsChange)
            .Chunk(ConcurrentChanges))
            await Task.WhenAll(batch.Select(stream => ChangeAsync(stream, change, action, cancel)));
        return await StatusAsync(request, cancel);
    }

    private async Task ChangeAsync(ReplicationStreamRow stream, ChangeLink change, string action, CancellationToken cancel)
    {
        try
        {
            var command = new Command { ChangeLink = new ChangeLink(change) { Link = stream.Id } };

            // Metadata at the target does not prove that its data is intact. A deep comparison with a Predastore repairs
            // unreadable replicas.
            if (change.Rescan && stream.Peer is not null)
                command.ChangeLink.Check = new StreamComparison { Deep = true };
            await _rows.ChangeAsync(command, action, NameOf(stream), cancel);
        }
        catch (AdminException error) when (error.Fault == AdminFault.NotFound)
        {
            // Its owner has removed it meanwhile. The other buckets must still get the change.
        }
    }

    // The cursor is the id of a stream, a colon, and the cursor of its findings in hex.
    private async Task<FindingList> FindingsAsync(FindingsRequest request, CancellationToken cancel)
    {
        if ((request.After ?? "0:").Split(':') is not [var id, var hex] || !ulong.TryParse(id, out ulong first)
            || hex.Length % 2 != 0 || !hex.All(char.IsAsciiHexDigit))
            throw new AdminException(AdminFault.Invalid, "'after' must be the 'next' value of the previous page.");
        List<ReplicationStreamRow> streams =
            (await SelectedAsync(new ReplicationChoice(request.Bucket, request.Remote), cancel)).Streams;
        long counted = streams.Sum(CountOf);
        List<ReplicationFinding> found = [];
        var all = new FindingList(found, counted, null)
        {
            Comparison = ReplicationViews.Comparison(streams.Select(stream => stream.Check ?? stream.Checked)),
        };
        foreach (ReplicationStreamRow stream in streams.Where(stream => stream.Id >= first && CountOf(stream) > 0))
        {
            if (found.Count == FindingsMax)
                return all with { Next = $"{stream.Id}:" };
            var list = new ListFindings
            {
                Link = stream.Id,
                After = ByteString.CopyFrom(stream.Id == first ? Convert.FromHexString(hex) : []),
                Limit = (uint)(FindingsMax - found.Count),
            };
            QueryResult page = await _rows.QueryAsync(new Query { ListFindings = list }, cancel);
            found.AddRange(page.Links?.Findings.Select(one => ReplicationViews.Finding(stream, one)) ?? []);
            if (page.Truncated)
                return all with { Next = $"{stream.Id}:{Convert.ToHexStringLower(page.NextCursor.Span)}" };
        }

        return all;

        static long CountOf(ReplicationStreamRow stream)
            => (stream.Check ?? stream.Checked) is { } check ? check.Mended + check.Left + check.Extra : 0;
    }
}
