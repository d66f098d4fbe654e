using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// One pass over the pending fetches of a bucket. It starts fetches for a few seconds, and then lets the other buckets of its
/// remote do so. A version that fails backs off on its own and is retried indefinitely, so it never blocks the others.
/// <see cref="CopyRoom"/> pauses the copy before it takes the space that clients need. Not thread-safe.
/// </summary>
internal sealed class FetchPass(FetchParts parts, CopyLane lane, MigrationRow migration, Func<string, bool> isWanted)
{
    private const int SkipsMax = 1000;
    private const uint PageRows = 128;

    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(5);

    private readonly List<Task> _running = [];
    private readonly long _began = parts.Time.GetTimestamp();

    // Where the next turn continues; null at the end.
    private ByteString? _after = ByteString.Empty;
    private int _skips;
    private string? _whyTooLarge;

    /// <param name="stop">Ends all waiting. Fetches that are in flight may still succeed.</param>
    /// <param name="cancel">Cancels those too.</param>
    /// <returns>The error for a version that it has left out for lack of room; else empty.</returns>
    public async Task<string> RunAsync(CancellationToken stop, CancellationToken cancel)
    {
        using var stopWaiting = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            while (_after is not null)
                await lane.Turns.RunAsync(() => TakeTurnAsync(stopWaiting, cancel), stopWaiting.Token).ConfigureAwait(false);
            await WaitUntilAtMostAsync(0).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopWaiting.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            // The pass has ended itself early. A fetch that still fails must not be taken for a success.
            await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_running.Where(fetch => fetch.IsFaulted)).ConfigureAwait(false);
        }
        finally
        {
            stopWaiting.Cancel();
            await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return _whyTooLarge ?? "";
    }

    private async Task TakeTurnAsync(CancellationTokenSource stopWaiting, CancellationToken cancel)
    {
        string? lastKey = null;
        for (long began = parts.Time.GetTimestamp(); _after is not null;)
        {
            var list = new ListPendingFetches { Bucket = migration.Bucket, Limit = PageRows, After = _after };
            QueryResult page = await parts.Metadata.Store.QueryAsync(new Query { ListPendingFetches = list }, cancel)
                .ConfigureAwait(false);
            if (parts.Metadata.SourceOf(page) is not { Phase: <= MigrationPhase.CutOver } source
                || !Equals(source.Migration.Reclaim?.Consent, migration.Reclaim?.Consent))
            {
                _after = null;
                stopWaiting.Cancel();
                return;
            }

            lane.Throttle.Follow(source.Migration);
            byte table = _after.IsEmpty ? KeySchema.PendingDataTable : _after[0];
            ByteString? next = page.Truncated ? page.NextCursor : null;
            foreach ((VersionRow row, PendingFetch pending) in page.Entries.Select(one => one.Version)
                .Zip(page.Moves.PendingFetches))
            {
                // A turn ends only between keys. The source frees a key's space only when all its versions are copied, so
                // several half-copied keys could wait for each other's room.
                if (lastKey is not null && row.Key != lastKey && parts.Time.GetElapsedTime(began) >= TurnMax)
                    return;
                (lastKey, _after) = (row.Key, ByteString.CopyFrom(KeySchema.PendingFetch(table, row)));
                if (!await TryStartAsync(source, row, pending, stopWaiting, cancel).ConfigureAwait(false))
                {
                    // Headers need no room.
                    next = source.IsCutOver ? ByteString.CopyFrom(KeySchema.PendingHeadersTable) : null;
                    break;
                }
            }

            _after = next;
        }
    }

    // False if there is no room for more data.
    private async Task<bool> TryStartAsync(
        BucketSource source, VersionRow row, PendingFetch pending, CancellationTokenSource stopWaiting, CancellationToken cancel)
    {
        // Each "finish" request retries all failing versions at once, whatever their backoff.
        if ((pending.NextMs > parts.Time.GetUtcNow().ToUnixTimeMilliseconds() && pending.Asks == source.Migration.Asks)
            || !isWanted(row.Key))
            return true;
        int atOnce = parts.Transfers.AtOnce(source, row);
        await WaitUntilAtMostAsync(atOnce - 1).ConfigureAwait(false);
        await lane.WaitForFewerThanAsync(atOnce, stopWaiting.Token).ConfigureAwait(false);
        Consent? consent = source.Migration.Reclaim?.Consent;
        (CopyVerdict verdict, long bytes) = row.Remote is null
            ? (CopyVerdict.Copy, 0)
            : await parts.Room.AdmitAsync(row, consent, cancel).ConfigureAwait(false);

        // The plan counts on compression and the admission does not, so the plan alone may not explain the wait.
        if (verdict == CopyVerdict.Skip && _whyTooLarge is null
            && parts.Room.Plan?.Describe(isReclaiming: consent is not null) is null)
        {
            _whyTooLarge = $"{MigrationRow.StoringFailed} the disks lack the room for {row.Key}, which has "
                + $"{SizeText.Format((long)row.Size)} before compression. Free some space, or add disks.";

            // The rest of the pass can take days.
            await parts.Metadata.RecordErrorAsync(source.Migration, MigrationRow.CopyFailed, _whyTooLarge, cancel)
                .ConfigureAwait(false);
        }

        if (verdict != CopyVerdict.Copy)
            return verdict == CopyVerdict.Skip && ++_skips <= SkipsMax;
        Task fetch = FetchAsync(source, row, pending, bytes, stopWaiting, cancel);
        _running.Add(fetch);
        lane.Add(fetch);
        return true;
    }

    private async Task WaitUntilAtMostAsync(int count)
    {
        while (_running.Count > count)
        {
            Task completed = await Task.WhenAny(_running).ConfigureAwait(false);
            _running.Remove(completed);
            await completed.ConfigureAwait(false);
        }
    }

    private async Task FetchAsync(
        BucketSource source, VersionRow row, PendingFetch pending, long admittedBytes, CancellationTokenSource stopWaiting,
        CancellationToken cancel)
    {
        ListedVersion listed = ListedVersion.Of(row);
        try
        {
            Task fetch = row.Remote is null
                ? parts.Fetcher.ReadHeadersAsync(source, listed, cancel)
                : parts.Transfers.FetchDataAsync(source, listed, WaitForBandwidthAsync, cancel);
            await fetch.ConfigureAwait(false);
            if (source.Migration.Reclaim is not null)
                parts.Copied.Add(source.Migration.Move.Id, row.Key);

            // The copy works again. A long pass ends early, so that the status stops showing the previous error.
            if (_whyTooLarge is null && migration.Error.StartsWith(MigrationRow.CopyFailed, StringComparison.Ordinal)
                && parts.Time.GetElapsedTime(_began) >= TurnMax)
                stopWaiting.Cancel();
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            // Until all keys are reconciled, the scan removes a version that is gone, so it is no failure.
            if (error.Fault != RemoteStoreFault.Gone || source.Migration.Reconciled)
                await parts.Fetcher.RecordFailureAsync(source, listed, pending, error.Message, cancel).ConfigureAwait(false);
        }
        finally
        {
            parts.Room.OnWritten(admittedBytes);
        }

        async Task WaitForBandwidthAsync(long bytes, CancellationToken transferEnded)
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopWaiting.Token, transferEnded);
            if (await lane.Throttle.TryWaitAsync(source, bytes, linked.Token).ConfigureAwait(false))
                return;
            stopWaiting.Cancel();
            throw new OperationCanceledException(stopWaiting.Token);
        }
    }
}

/// <summary>What the passes of all buckets work with.</summary>
internal sealed record FetchParts(
    MigrationMetadata Metadata, VersionFetcher Fetcher, FetchTransfers Transfers, CopyRoom Room, CopiedRanges Copied,
    TimeProvider Time);
