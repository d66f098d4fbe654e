using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// The background job that copies data. The scan imports only metadata, and leaves a pending fetch for each version whose data or
/// headers are missing. A version that fails backs off on its own and is retried indefinitely, so it never blocks the others.
/// </summary>
internal sealed class FetchWorker(MigrationMetadata metadata, VersionFetcher fetcher, FetchTransfers transfers, TimeProvider time)
{
    // Stored in the migration's row, where a later pass recognizes its own error by this prefix.
    private const string CopyFailed = "The copy failed.";
    private const int ConcurrencyMax = 16;
    private const uint PageRows = 128;
    private static readonly TimeSpan LimitRecheckInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, TokenBucket> _throttles = [];

    /// <summary>Makes one pass over the pending fetches of each migration.</summary>
    public async Task RunAsync(JobRound round)
    {
        round.AwaitsChange = true;
        await foreach (MigrationRow migration in metadata.RunningAsync(round.Cancel).ConfigureAwait(false))
        {
            round.AwaitsChange = false;

            // The first scan goes first, so that clients can switch to this cluster early.
            if (migration.Scans == 0 || migration.Move.Phase > MigrationPhase.CutOver)
                continue;
            round.Progress = new JobProgress($"copying bucket {migration.Bucket}");
            bool isUsable = await metadata.RunAndRecordErrorAsync(
                migration, CopyFailed, () => FetchPendingAsync(migration, round.Cancel), round.Cancel).ConfigureAwait(false);
            if (!isUsable)
            {
                round.Fault = $"cannot read the objects of {migration.Bucket} from the source; "
                    + "'s3d admin migrate status' shows why";
            }
        }

        round.Progress = null;
    }

    private async Task FetchPendingAsync(MigrationRow migration, CancellationToken cancel)
    {
        using var stopWaiting = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<Task> running = [];
        try
        {
            var query = new Query { ListPendingFetches = new() { Bucket = migration.Bucket, Limit = PageRows } };
            await foreach (QueryResult page in metadata.Store.PagesAsync(query, cancel).ConfigureAwait(false))
            {
                if (metadata.SourceOf(page) is not { Phase: <= MigrationPhase.CutOver } source)
                    return;
                long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                foreach ((ListEntry entry, PendingFetch pending) in page.Entries.Zip(page.Moves.PendingFetches))
                {
                    // Each "finish" request retries all failing versions at once, whatever their backoff.
                    if (pending.NextMs > nowMs && pending.Asks == source.Migration.Asks)
                        continue;
                    await WaitUntilAtMostAsync(running, ConcurrencyMax - 1).ConfigureAwait(false);
                    running.Add(FetchVersionAsync(source, entry.Version, pending, stopWaiting.Token, cancel));
                }

                // The source works again. End a long pass early, so that the status stops showing the error of the previous pass.
                if (page.Truncated && running.Count == ConcurrencyMax
                    && migration.Error.StartsWith(CopyFailed, StringComparison.Ordinal))
                {
                    await WaitUntilAtMostAsync(running, 0).ConfigureAwait(false);
                    return;
                }
            }

            await WaitUntilAtMostAsync(running, 0).ConfigureAwait(false);
        }
        finally
        {
            // Fetches that are waiting for bandwidth give up. Those in flight may still succeed.
            stopWaiting.Cancel();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WaitUntilAtMostAsync(List<Task> running, int count)
    {
        while (running.Count > count)
        {
            Task completed = await Task.WhenAny(running).ConfigureAwait(false);
            running.Remove(completed);
            await completed.ConfigureAwait(false);
        }
    }

    private async Task FetchVersionAsync(
        BucketSource source, VersionRow row, PendingFetch pending, CancellationToken stopWaiting, CancellationToken cancel)
    {
        ListedVersion listed = ListedVersion.Of(row);
        try
        {
            Task fetch = row.Remote is null
                ? fetcher.ReadHeadersAsync(source, listed, cancel)
                : transfers.FetchDataAsync(source, listed, WaitForBandwidthAsync, cancel);
            await fetch.ConfigureAwait(false);
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            // Until all keys are reconciled, the scan removes a version that is gone, so it is no failure.
            if (error.Fault != RemoteStoreFault.Gone || source.Migration.Reconciled)
                await fetcher.RecordFailureAsync(source, listed, pending, error.Message, cancel).ConfigureAwait(false);
        }

        async Task WaitForBandwidthAsync(long bytes, CancellationToken transferEnded)
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopWaiting, transferEnded);
            await ThrottleAsync(source, bytes, linked.Token).ConfigureAwait(false);
        }
    }

    // All buckets of a remote share one limit. It is read again during a long wait, so that raising it takes effect at once.
    private async Task ThrottleAsync(BucketSource source, long bytes, CancellationToken cancel)
    {
        TokenBucket? throttle;
        lock (_throttles)
        {
            if (!_throttles.TryGetValue(source.Migration.Move.Remote, out throttle))
                _throttles[source.Migration.Move.Remote] = throttle = new TokenBucket(time);
        }

        MigrationRow? migration = source.Migration;
        while (migration is { BytesPerSecond: > 0, Move.Phase: <= MigrationPhase.CutOver })
        {
            TimeSpan wait;
            lock (throttle)
            {
                if ((wait = throttle.Take(0, migration.BytesPerSecond)) == TimeSpan.Zero)
                {
                    throttle.Take(bytes, migration.BytesPerSecond);
                    return;
                }
            }

            TimeSpan delay = wait < LimitRecheckInterval ? wait + TimeSpan.FromMilliseconds(1) : LimitRecheckInterval;
            await Task.Delay(delay, time, cancel).ConfigureAwait(false);
            if (wait >= LimitRecheckInterval)
                migration = (await metadata.FindAsync(source.Bucket.Name, cancel).ConfigureAwait(false))?.Migration;
        }
    }
}
