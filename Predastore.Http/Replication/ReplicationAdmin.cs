using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>The actions of the area <c>replication</c>. The leader's job does the work that they ask for.</summary>
public sealed partial class ReplicationAdmin(Gate gate)
{
    private const int FailuresMax = 100, FailuresOfLineMin = 5, FindingsMax = 1000, ChangesAtOnce = 32, TargetCharsMax = 255;

    private readonly AdminRows _rows = new(gate, Feature.Links, "replication");

    public IEnumerable<AdminAction> Actions() =>
    [
        ReplicationActions.Status.By(StatusAsync),
        ReplicationActions.Verify.By(VerifyAsync),
        ReplicationActions.Findings.By(FindingsAsync),
        ReplicationActions.Pause.By((asked, cancel) => ChangeAsync(
            asked, link => !link.Paused, new ChangeLink { Paused = true }, "PauseReplication", cancel)),
        ReplicationActions.Resume.By(ResumeAsync),
        ReplicationActions.Resend.By((asked, cancel) => ChangeAsync(
            asked, IsActive, new ChangeLink { Rescan = true }, "ResendReplication", cancel)),
        ReplicationActions.Remove.By(RemoveAsync),
        ReplicationActions.Share.By(ShareAsync),
    ];

    /// <summary>Resumes all paused replication, if there is any.</summary>
    public async Task ResumeAllAsync(CancellationToken cancel)
    {
        if ((await ReadAsync(new ReplicationChoice(), cancel)).Links.Count > 0)
            await ResumeAsync(new ReplicationChoice(), cancel);
    }

    private Task<ReplicationReport> ResumeAsync(ReplicationChoice asked, CancellationToken cancel)
        => ChangeAsync(asked, link => link.Paused, new ChangeLink { Paused = false }, "ResumeReplication", cancel);

    private static bool IsActive(ReplicationStreamRow link) => link.State == ReplicationStreamState.Active;

    private static string NameOf(ReplicationStreamRow link) => $"replication of {link.Bucket} to {link.Remote}/{link.Target}";

    private static AdminException NoneFor(ReplicationChoice asked) => new(
        AdminFault.NotFound,
        $"There is no replication{(asked.Bucket is null ? "" : $" of the bucket {asked.Bucket}")}"
            + $"{(asked.Remote is null ? "" : $" to {asked.Remote}")}. 's3d admin replication status' shows what there is.");

    private async Task<ReplicationRows> ReadAsync(ReplicationChoice asked, CancellationToken cancel)
    {
        if (asked.Bucket is "" || asked.Remote is "")
            throw new AdminException(AdminFault.Invalid, "The bucket or the remote is empty. Leave it out to choose all.");
        return await new ReplicationRows(gate.Time.GetUtcNow().ToUnixTimeMilliseconds(), asked)
            .ReadAsync(query => _rows.QueryAsync(query, cancel));
    }

    private async Task<ReplicationRows> ChosenAsync(ReplicationChoice asked, CancellationToken cancel)
        => await ReadAsync(asked, cancel) is { Links.Count: > 0 } rows ? rows : throw NoneFor(asked);

    private async Task<ReplicationReport> StatusAsync(ReplicationChoice asked, CancellationToken cancel)
    {
        ReplicationRows rows = await ReadAsync(asked, cancel);
        if (rows is { Links: [], InboundStreams: [] } && asked != new ReplicationChoice())
            throw NoneFor(asked);
        bool sumsSite = asked.Bucket is null;
        ReplicationStreamRow[][] lines = [.. ReplicationViews.Lines(rows, sumsSite)];
        int failingLines = lines.Count(line => line.Any(link => link.Failing > 0));
        int share = Math.Max(FailuresOfLineMin, FailuresMax / Math.Max(1, failingLines));
        int room = FailuresMax, degradedRoom = FailuresMax;
        int degradedShare = Math.Max(FailuresOfLineMin, FailuresMax / Math.Max(1, rows.Links.Count(link => link.Degraded > 0)));
        List<OutgoingReplication> outgoing = [];
        foreach (ReplicationStreamRow[] line in lines)
        {
            List<UnsentVersion> failures = await UnsentAsync(line, failing: true, Math.Min(share, room), cancel);
            room -= failures.Count;
            List<DegradedVersion> degraded = await DegradedAsync(line[0], Math.Min(degradedShare, degradedRoom), cancel);
            degradedRoom -= degraded.Count;
            outgoing.Add(ReplicationViews.Outgoing(line, rows, sumsSite && line[0].Site)
                with
            { Failures = failures, DegradedVersions = degraded });
        }

        return ReplicationViews.Report(rows, outgoing, key => sumsSite && key.Site);
    }

    private async Task<List<DegradedVersion>> DegradedAsync(ReplicationStreamRow link, int max, CancellationToken cancel)
    {
        if (link.Degraded == 0 || max == 0)
            return [];
        var list = new ListBacklog { Link = link.Id, Degraded = true, Limit = (uint)max };
        QueryResult page = await _rows.QueryAsync(new Query { ListBacklog = list }, cancel);
        return [.. page.Links?.Versions.Select(one => ReplicationViews.Degraded(link, one)) ?? []];
    }

    private async Task<List<UnsentVersion>> UnsentAsync(
        IEnumerable<ReplicationStreamRow> links, bool failing, int max, CancellationToken cancel)
    {
        List<UnsentVersion> found = [];
        foreach (ReplicationStreamRow link in links.Where(link => (failing ? link.Failing : link.Backlog - link.Failing) > 0))
        {
            for (QueryResult page = new() { Truncated = true }; page.Truncated && found.Count < max;)
            {
                uint limit = (uint)(max - found.Count);
                var list = new ListBacklog { Link = link.Id, Failing = failing, After = page.NextCursor, Limit = limit };
                page = await _rows.QueryAsync(new Query { ListBacklog = list }, cancel);
                found.AddRange(page.Links?.Versions.Select(one => ReplicationViews.Unsent(link, one)) ?? []);
            }
        }

        return found;
    }

    private async Task<ReplicationReport> VerifyAsync(ReplicationCheck asked, CancellationToken cancel)
    {
        if (asked.Repair && gate.Store.FeatureLevel < Feature.FullComparisons)
        {
            throw new AdminException(
                AdminFault.Refused, "A repair needs feature level 4. Finish the upgrade with 's3d admin upgrade finish'.");
        }

        return await ChangeAsync(
            new ReplicationChoice(asked.Bucket, asked.Remote), IsActive,
            new ChangeLink { Check = new StreamComparison { Deep = asked.Deep, Repair = asked.Repair } },
            asked.Repair ? "RepairReplication" : "VerifyReplication", cancel);
    }

    private async Task<ReplicationShare> ShareAsync(ReplicationShare asked, CancellationToken cancel)
    {
        if (asked is not { Bucket.Length: > 0, Remote.Length: > 0, Target.Length: > 0 and <= TargetCharsMax })
            throw new AdminException(AdminFault.Invalid, "Name the bucket, the remote, and the target bucket there.");
        var share = new ShareTarget { Bucket = asked.Bucket, Remote = asked.Remote, Target = asked.Target };
        share.Revoke = asked.Revoke;
        await new AdminRows(gate, Feature.TargetClaims, "shared replication targets").ChangeAsync(
            new Command { ShareTarget = share }, asked.Revoke ? "UnshareReplicationTarget" : "ShareReplicationTarget",
            $"bucket {asked.Bucket} to replicate to {asked.Remote}/{asked.Target}", cancel);
        return asked;
    }

    private async Task<ReplicationReport> ChangeAsync(
        ReplicationChoice asked, Func<ReplicationStreamRow, bool> needs, ChangeLink change, string action, CancellationToken cancel)
    {
        // Otherwise a safety hold could still pause a link that is resumed now.
        if (change.HasPaused && gate.Store.FeatureLevel >= Feature.Links)
            await ReplicationHolds.PauseAndListAsync(gate.Store, cancel);

        foreach (ReplicationStreamRow[] some in (await ChosenAsync(asked, cancel)).Links.Where(needs).Chunk(ChangesAtOnce))
            await Task.WhenAll(some.Select(link => ChangeAsync(link, change, action, cancel)));
        return await StatusAsync(asked, cancel);
    }

    private async Task ChangeAsync(ReplicationStreamRow link, ChangeLink change, string action, CancellationToken cancel)
    {
        try
        {
            var command = new Command { ChangeLink = new ChangeLink(change) { Link = link.Id } };

            // A record at the target does not prove its bytes. A deep comparison with a Predastore repairs unreadable ones.
            if (change.Rescan && link.Peer is not null)
                command.ChangeLink.Check = new StreamComparison { Deep = true };
            await _rows.ChangeAsync(command, action, NameOf(link), cancel);
        }
        catch (AdminException gone) when (gone.Fault == AdminFault.NotFound)
        {
            // Its owner has removed it meanwhile. The other buckets must still get the change.
        }
    }

    // The cursor is the id of a link, and the cursor of its findings in hex.
    private async Task<FindingList> FindingsAsync(FindingsRequest asked, CancellationToken cancel)
    {
        if ((asked.After ?? "0:").Split(':') is not [var id, var hex] || !ulong.TryParse(id, out ulong first)
            || hex.Length % 2 != 0 || !hex.All(char.IsAsciiHexDigit))
            throw new AdminException(AdminFault.Invalid, "'after' must be 'next' of the page before.");
        List<ReplicationStreamRow> links = (await ChosenAsync(new ReplicationChoice(asked.Bucket, asked.Remote), cancel)).Links;
        long counted = links.Sum(CountOf);
        List<ReplicationFinding> found = [];
        var all = new FindingList(found, counted, null)
        {
            Comparison = ReplicationViews.Comparison([.. links.Select(link => link.Check ?? link.Checked).OfType<StreamComparison>()]),
        };
        foreach (ReplicationStreamRow link in links.Where(link => link.Id >= first && CountOf(link) > 0))
        {
            if (found.Count == FindingsMax)
                return all with { Next = $"{link.Id}:" };
            var list = new ListFindings
            {
                Link = link.Id,
                After = ByteString.CopyFrom(link.Id == first ? Convert.FromHexString(hex) : []),
                Limit = (uint)(FindingsMax - found.Count),
            };
            QueryResult page = await _rows.QueryAsync(new Query { ListFindings = list }, cancel);
            found.AddRange(page.Links?.Findings.Select(one => ReplicationViews.Finding(link, one)) ?? []);
            if (page.Truncated)
                return all with { Next = $"{link.Id}:{Convert.ToHexStringLower(page.NextCursor.Span)}" };
        }

        return all;

        static long CountOf(ReplicationStreamRow link)
            => (link.Check ?? link.Checked) is { } check ? check.Mended + check.Left + check.Extra : 0;
    }
}
