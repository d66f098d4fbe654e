using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Replication;

/// <summary>
/// Works off the backlog of one replication stream, oldest entry first, until the stream is idle or must yield to another.
/// <para>
/// The backlog is a persistent queue with one entry for each changed version. An entry leaves it only when the target has
/// acknowledged that state of the version, so a worker may stop at any point: the next one sends the entry again.
/// </para>
/// <para>
/// Two kinds of failure are kept apart. If the target refuses one version, its entry is marked as failing and retried after a
/// backoff of its own. If the target cannot be used at all, the worker records the error and the whole stream backs off.
/// </para>
/// </summary>
internal sealed class ReplicationWorker(ReplicationSender sender, ulong id, ReplicationSchedule schedule)
{
    private const uint ScanRows = 500, SweepRows = 1000;
    private const int ScanStepsMax = 4, FailingPagesMax = 4, SkippedEntriesMax = 4096;
    private const long RetryDelayMaxMs = 10 * 60_000;

    // Lets writes accumulate, so that a busy bucket needs few Raft commands.
    private static readonly TimeSpan PassInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DelayPerPage = TimeSpan.FromMilliseconds(20);

    private readonly ReplicationMetadata _metadata = new(sender, id);

    // The error in the stream's row. A repeated error is not written again.
    private ReplicationError? _recordedError;

    private enum BacklogQueue
    {
        /// <summary>Entries that have not failed.</summary>
        Pending,

        /// <summary>Entries whose last attempt failed.</summary>
        Failing,
    }

    public async Task RunAsync(ReplicationStreamRow stream, CancellationToken cancel)
    {
        try
        {
            if (stream.State == ReplicationStreamState.Removed)
                await SweepAsync(cancel).ConfigureAwait(false);
            else
                await ReplicateAsync(stream, cancel).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            schedule.BackOffAfterError(stream);
        }
    }

    // The scan of existing versions waits until a migration into the bucket has finished.
    private static bool CanScan(ReplicationView view) => view.Stream.Scanning && view.Bucket?.Move is null;

    // A retry time too far in the future comes from a wrong clock, and is ignored.
    private static bool HasBackoffExpired(BacklogEntry entry, long nowMs) => entry.NextMs - nowMs is <= 0 or > RetryDelayMaxMs;

    // A token covers only what precedes it. Entries that have not changed since the token are sent as if they were read at its
    // log index. The others need a later token.
    private static async Task StartDeliveriesAsync(
        ReplicationRead read, List<BacklogVersion> rows, ReplicationPage? take, InFlightWork inFlight)
    {
        inFlight.SetLowWaterMark(read.View);
        if (take is { History: { } token, Links: [var stream] })
        {
            ReplicationHeader head = read.View.Head;
            head.LowWaterMark = Math.Min(head.LowWaterMark, token.Index);
            HashSet<string> changed = [.. from row in rows where row.Backlog.Last > stream.Taken select row.Backlog.Key];
            ReplicationView atToken = read.View with { Head = new(head) { ReadIndex = token.Index }, History = token };
            List<BacklogVersion> covered = rows.FindAll(row => !changed.Contains(row.Backlog.Key));
            await inFlight.StartDeliveriesAsync(read with { View = atToken }, covered).ConfigureAwait(false);
            rows = rows.FindAll(row => changed.Contains(row.Backlog.Key));
        }

        await inFlight.StartDeliveriesAsync(read, rows).ConfigureAwait(false);
    }

    // Deletes the rows of a removed stream. The command fails once none is left.
    private async Task SweepAsync(CancellationToken cancel)
    {
        while (!schedule.MustYield)
        {
            var sweep = new ChangeLink { Sweep = SweepRows };
            if ((await _metadata.ChangeAsync(sweep, cancel).ConfigureAwait(false)).Code != ResultCode.ResultOk)
                return;
            await sender.Time.PauseAsync(DelayPerPage, cancel).ConfigureAwait(false);
        }
    }

    private async Task ReplicateAsync(ReplicationStreamRow stream, CancellationToken cancel)
    {
        _recordedError = stream.Error;
        try
        {
            var inFlight = new InFlightWork(_metadata, schedule, sender.Time, cancel);
            await using (inFlight.ConfigureAwait(false))
            {
                while (!schedule.MustYield && await RunPassAsync(inFlight, cancel).ConfigureAwait(false) is { IsBusy: true } pass)
                    await sender.Time.PauseAsync(pass.Delay, cancel).ConfigureAwait(false);
                await inFlight.DrainAsync().ConfigureAwait(false);
            }
        }
        catch (ReplicationException failure)
        {
            schedule.BackOffAfterError(stream);
            await RecordErrorAsync(stream, failure.Error, cancel).ConfigureAwait(false);
        }
    }

    private async Task RecordErrorAsync(ReplicationStreamRow stream, ReplicationError error, CancellationToken cancel)
    {
        if (error.Equals(_recordedError))
            return;

        // A missing target bucket may be recreated empty. Only a Predastore target reports whether it is still the same bucket.
        bool needsRescan = error.Fault == ReplicationFaultKind.NoBucket && stream is { Peer: null, Site: false };
        await _metadata.ChangeAsync(new ChangeLink { Error = error, Rescan = needsRescan }, cancel).ConfigureAwait(false);
    }

    private async Task<PassResult> RunPassAsync(InFlightWork inFlight, CancellationToken cancel)
    {
        await inFlight.RemoveCompletedAsync().ConfigureAwait(false);
        var query = new Query { ListBacklog = new ListBacklog { Link = id, Limit = 1 } };
        if (await _metadata.ReadAsync(query, cancel).ConfigureAwait(false) is not { } read)
        {
            schedule.BackOffBriefly();
            return PassResult.Idle;
        }

        ReplicationStreamRow stream = read.View.Stream;
        await HeartbeatAsync(read, inFlight, cancel).ConfigureAwait(false);
        await BeginPeriodicComparisonAsync(stream, cancel).ConfigureAwait(false);
        ReplicationPage? take = await TakeChangesAsync(read.View, cancel).ConfigureAwait(false);

        bool hasPending = stream.Backlog > stream.Failing || CanScan(read.View);
        int pages = hasPending ? await DispatchAsync(BacklogQueue.Pending, take, inFlight, cancel).ConfigureAwait(false) : 0;
        await RetryFailingAsync(stream, inFlight, cancel).ConfigureAwait(false);
        bool isComparing = ContinueComparison(stream, inFlight);
        if (!hasPending && !isComparing && inFlight.IsIdle)
            return PassResult.Idle;

        // Each pass reads the skipped large versions again, so a long backlog of them is read less often.
        return PassResult.Busy(inFlight.ResetSkippedLarge() ? PassInterval + (DelayPerPage * pages) : PassInterval);
    }

    // A heartbeat to a Predastore waits until a token of the rollback check is confirmed, and a busy stream sends one each
    // second. So it runs beside the deliveries, or it would stall them most of the time. The pass waits for it only if the
    // target is unidentified, has failed or has nothing to receive: then the heartbeat tests the target before any data is read.
    private async Task HeartbeatAsync(ReplicationRead read, InFlightWork inFlight, CancellationToken cancel)
    {
        ReplicationStreamRow stream = read.View.Stream;
        if (inFlight.HasHeartbeat || !schedule.NeedsHeartbeat(stream))
            return;

        schedule.OnHeartbeat(stream);
        inFlight.SetLowWaterMark(read.View);
        if (stream is { Error: null, Peer: not null } && (stream.Backlog > stream.Failing || !inFlight.IsIdle))
            inFlight.StartHeartbeat(read.View, token => SendHeartbeatAsync(read, token));
        else
            await SendHeartbeatAsync(read, cancel).ConfigureAwait(false);
    }

    private async Task SendHeartbeatAsync(ReplicationRead read, CancellationToken cancel)
    {
        ReplicationStreamRow stream = read.View.Stream;
        PeerMark? peer = await read.Remote.Target.HeartbeatAsync(read.View, cancel).ConfigureAwait(false);
        if (stream.Error is null && (peer is null || peer.Equals(stream.Peer)))
        {
            schedule.ResetBackoff();
            return;
        }

        // The target accepts a recovery point only from a sender that names its current peer mark, so another heartbeat follows.
        schedule.OnProgress();
        _recordedError = null;
        await _metadata.ChangeAsync(new ChangeLink { Peer = peer, Error = new ReplicationError() }, cancel).ConfigureAwait(false);
    }

    private async Task BeginPeriodicComparisonAsync(ReplicationStreamRow stream, CancellationToken cancel)
    {
        if (ReplicationSchedule.NeedsComparison(stream, sender.NowMs))
            await _metadata.ChangeAsync(new ChangeLink { Check = new StreamComparison() }, cancel).ConfigureAwait(false);
    }

    // Only changes up to the stream's Taken mark may be sent. The target cannot know a newer version, so deleting one leaves no
    // backlog entry. The command that advances the mark also enqueues the next existing versions of a running scan, and
    // creates the history token for the changes. Returns the result of the last command.
    private async Task<ReplicationPage?> TakeChangesAsync(ReplicationView view, CancellationToken cancel)
    {
        if (!CanScan(view) && (view.Stream.Backlog == 0 || view.Stream.Changes <= view.Stream.Taken))
            return null;

        for (int step = 1; ; step++)
        {
            var take = new ChangeLink { Take = true, ScanLimit = CanScan(view) ? ScanRows : 0 };
            if (view.Stream.Peer is not null && sender.Store.FeatureLevel >= Feature.CarriedTokens)
                take.TokenNonce = Entropy.NextUInt64();
            ReplicationPage? result = (await _metadata.ChangeAsync(take, cancel).ConfigureAwait(false)).Links;
            if (!CanScan(view) || step == ScanStepsMax || result?.Links[0].Scanning != true)
                return result;
        }
    }

    private async Task RetryFailingAsync(ReplicationStreamRow stream, InFlightWork inFlight, CancellationToken cancel)
    {
        if (!schedule.NeedsRetry(stream))
            return;
        await DispatchAsync(BacklogQueue.Failing, take: null, inFlight, cancel).ConfigureAwait(false);
        schedule.OnRetry();
    }

    // Returns false if no comparison is running, or if it has to wait for the scan.
    private bool ContinueComparison(ReplicationStreamRow stream, InFlightWork inFlight)
    {
        if (stream is not { Check: { } comparison, Scanning: false })
            return false;
        inFlight.StartComparisonStep(token => ComparisonWorker.StepAsync(_metadata, comparison, sender.Time, token));
        return true;
    }

    // Starts the delivery of the entries of one queue, and returns the number of pages read. The failing queue is read a few
    // pages at a time, so that it cannot starve the pending one.
    private async Task<int> DispatchAsync(
        BacklogQueue queue, ReplicationPage? take, InFlightWork inFlight, CancellationToken cancel)
    {
        bool isFailing = queue == BacklogQueue.Failing;
        ByteString cursor = isFailing ? schedule.FailingCursor : ByteString.Empty;
        for (int pages = 1; ; pages++)
        {
            // Taken before the read: an entry that is acknowledged during the read would otherwise be sent twice.
            (HashSet<ulong> changes, HashSet<string> keys) = inFlight.Entries();
            var list = new ListBacklog { Link = id, Failing = isFailing, After = cursor, Limit = ReplicationLimits.ItemsMax };

            // Entries stay at the head of the queue until a further token is confirmed. If every pass had to read their
            // versions again before it reached the new ones, a long lag would prolong itself.
            if (cursor.IsEmpty)
                list.InFlight.AddRange(changes.Take(SkippedEntriesMax));
            if (await _metadata.ReadAsync(new Query { ListBacklog = list }, cancel).ConfigureAwait(false) is not { } read)
                return pages;

            List<BacklogVersion> taken = [.. read.Page.Links.Versions.Where(row => row.Backlog.First <= read.View.Stream.Taken)];
            List<BacklogVersion> ready = taken.FindAll(row => !changes.Contains(row.Backlog.Last)
                && !keys.Contains(row.Backlog.Key) && HasBackoffExpired(row.Backlog, read.View.ReadMs));
            await StartDeliveriesAsync(read, ready, take, inFlight).ConfigureAwait(false);

            cursor = read.Page.NextCursor;
            if (isFailing)
                schedule.FailingCursor = cursor;
            if (!read.Page.Truncated || taken.Count == 0 || schedule.MustYield || (isFailing && pages == FailingPagesMax))
                return pages;
        }
    }

    /// <summary>Busy: another pass follows after the delay. Idle: the worker stops.</summary>
    private readonly record struct PassResult(bool IsBusy, TimeSpan Delay)
    {
        public static PassResult Idle => new(IsBusy: false, TimeSpan.Zero);

        public static PassResult Busy(TimeSpan delay) => new(IsBusy: true, delay);
    }
}
