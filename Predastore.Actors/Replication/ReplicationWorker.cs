using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>
/// Passes over the due rows of one link, oldest first, until nothing waits. Each pass also takes a step of the walk and of the
/// comparison. For one use.
/// </summary>
internal sealed class ReplicationWorker(ReplicationSender sender, ulong id, ReplicationSchedule memo)
{
    private const uint WalkRows = 500, SweepRows = 1000;
    private const int WalkStepsMax = 4, FailingPagesMax = 4;
    private const long RetryAheadMaxMs = 10 * 60_000;

    // Lets writes gather, so that a busy bucket needs few commands.
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(100), RestForPage = TimeSpan.FromMilliseconds(20);

    private readonly ReplicationMetadata _rows = new(sender, id);

    // As the row has it.
    private ReplicationError? _error;

    public async Task RunAsync(ReplicationStreamRow link, CancellationToken cancel)
    {
        try
        {
            await (link.State == ReplicationStreamState.Removed ? SweepAsync(cancel) : SendAsync(link, cancel)).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            memo.Failed(link.Site);
        }
    }

    private async Task SweepAsync(CancellationToken cancel)
    {
        while (!memo.MustYield
            && (await _rows.ChangeAsync(new ChangeLink { Sweep = SweepRows }, cancel).ConfigureAwait(false))
                .Code == ResultCode.ResultOk)
            await sender.Time.PauseAsync(RestForPage, cancel).ConfigureAwait(false);
    }

    private async Task SendAsync(ReplicationStreamRow link, CancellationToken cancel)
    {
        _error = link.Error;
        try
        {
            var deliveries = new Deliveries(_rows, memo, sender.Time, cancel);
            await using (deliveries.ConfigureAwait(false))
            {
                while (!memo.MustYield && await PassAsync(deliveries, cancel).ConfigureAwait(false) is { } rest)
                    await sender.Time.PauseAsync(rest, cancel).ConfigureAwait(false);
                await deliveries.EndAsync().ConfigureAwait(false);
            }
        }
        catch (ReplicationException fault)
        {
            memo.Failed(link.Site);

            // A bucket that comes back may be empty. Only a Predastore says whether it is still the same one.
            bool isLost = fault.Error.Fault == ReplicationFaultKind.NoBucket && link is { Peer: null, Site: false };
            if (!fault.Error.Equals(_error))
                await _rows.ChangeAsync(new ChangeLink { Error = fault.Error, Rescan = isLost }, cancel).ConfigureAwait(false);
        }
    }

    // Returns the rest before the next pass; null if there is none.
    private async Task<TimeSpan?> PassAsync(Deliveries deliveries, CancellationToken cancel)
    {
        await deliveries.ReapAsync().ConfigureAwait(false);
        if (await _rows.ReadAsync(new Query { ListBacklog = new ListBacklog { Link = id, Limit = 1 } }, cancel)
            .ConfigureAwait(false) is not { } read)
        {
            memo.Failed(isSite: true);
            return null;
        }

        ReplicationStreamRow link = read.View.Link;
        if (memo.IsGreetingDue(link))
            await GreetAsync(read, deliveries, cancel).ConfigureAwait(false);
        bool walks = link.Scanning && read.View.Bucket?.Move is null, checks = link is { Check: not null, Scanning: false };
        if (ReplicationSchedule.IsCheckDue(link, sender.NowMs))
            await _rows.ChangeAsync(new ChangeLink { Check = new StreamComparison() }, cancel).ConfigureAwait(false);

        // The link records how far it takes before it sends. What is born and deleted behind that leaves no row.
        for (int step = 0; step < WalkStepsMax && (walks || (step == 0 && link.Backlog > 0 && link.Changes > link.Taken)); step++)
        {
            var take = new ChangeLink { Take = true, ScanLimit = walks ? WalkRows : 0 };
            walks &= (await _rows.ChangeAsync(take, cancel).ConfigureAwait(false)).Links?.Links[0].Scanning == true;
        }

        bool waits = link.Backlog > link.Failing || (link.Scanning && read.View.Bucket?.Move is null);
        int pages = waits ? await PagesAsync(deliveries, isFailing: false, cancel).ConfigureAwait(false) : 0;
        if (memo.IsRetryDue(link))
        {
            await PagesAsync(deliveries, isFailing: true, cancel).ConfigureAwait(false);
            memo.Retried();
        }

        if (checks)
            deliveries.Compare(token => ComparisonWorker.StepAsync(_rows, link.Check!, sender.Time, token));
        return !waits && !checks && deliveries.IsIdle ? null : deliveries.TakeSkipped() ? Rest + (RestForPage * pages) : Rest;
    }

    private async Task GreetAsync(ReplicationRead read, Deliveries deliveries, CancellationToken cancel)
    {
        ReplicationStreamRow link = read.View.Link;
        memo.Greeted(link);
        PeerMark? peer = await read.End.Target.GreetAsync(deliveries.WithFloor(read.View), cancel).ConfigureAwait(false);
        if (link.Error is null && (peer is null || peer.Equals(link.Peer)))
        {
            memo.Succeeded();
            return;
        }

        // The target takes the time of the link only from a sender that knows it, so another greeting follows.
        memo.Sent();
        _error = null;
        await _rows.ChangeAsync(new ChangeLink { Peer = peer, Error = new ReplicationError() }, cancel).ConfigureAwait(false);
    }

    private async Task<int> PagesAsync(Deliveries deliveries, bool isFailing, CancellationToken cancel)
    {
        ByteString after = isFailing ? memo.FailingCursor : ByteString.Empty;
        for (int pages = 1; ; pages++)
        {
            // A delivery that ends during the read would be sent twice.
            HashSet<string> busy = deliveries.Keys();
            var due = new ListBacklog { Link = id, Failing = isFailing, After = after, Limit = ReplicationLimits.ItemsMax };
            if (await _rows.ReadAsync(new Query { ListBacklog = due }, cancel).ConfigureAwait(false) is not { } read)
                return pages;
            List<BacklogVersion> taken = [.. read.Page.Links.Versions.Where(row => row.Backlog.First <= read.View.Link.Taken)];
            await deliveries.StartAsync(read, [.. taken.Where(row => !busy.Contains(row.Backlog.Key) && IsRipe(row.Backlog, read))])
                .ConfigureAwait(false);
            after = read.Page.NextCursor;
            if (isFailing)
                memo.FailingCursor = after;
            if (!read.Page.Truncated || taken.Count == 0 || memo.MustYield || (isFailing && pages == FailingPagesMax))
                return pages;
        }
    }

    // A wrong clock must not put a try off for long.
    private static bool IsRipe(BacklogEntry due, ReplicationRead read) => due.NextMs - read.View.ReadMs is <= 0 or > RetryAheadMaxMs;
}
