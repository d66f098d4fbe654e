using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// The background job that copies data. The scan imports only metadata, and leaves a pending fetch for each version whose data or
/// headers are missing. A version that fails backs off on its own and is retried indefinitely, so it never blocks the others.
/// <see cref="CopyRoom"/> pauses the copy before it takes the space that clients need.
/// </summary>
internal sealed class FetchWorker(
    MigrationMetadata metadata, VersionFetcher fetcher, FetchTransfers transfers, CopyRoom room, CopiedRanges copied,
    TimeProvider time)
{
    // Stored in the migration's row, where a later pass recognizes its own error by this prefix.
    private const string CopyFailed = "The copy failed.";
    private const int SkipsMax = 1000;
    private const uint PageRows = 128;

    private readonly CopyThrottle _throttle = new(metadata, time);

    /// <summary>Makes one pass over the pending fetches of each migration.</summary>
    public async Task RunAsync(JobRound round)
    {
        List<MigrationRow> all = await metadata.RunningAsync(round.Cancel).ToListAsync(round.Cancel).ConfigureAwait(false);
        round.AwaitsChange = all.Count == 0;
        await room.MeasureAsync(all, round.Cancel).ConfigureAwait(false);
        foreach (MigrationRow migration in all)
        {
            // The first scan goes first, so that clients can switch to this cluster early.
            if (migration.Scans == 0 || migration.Move.Phase > MigrationPhase.CutOver)
                continue;
            round.Progress = new JobProgress($"copying bucket {migration.Bucket}");
            bool fitsAll = room.Plan is not { Fits: false } && all.TrueForAll(one => one.Scans > 0 || one.CutMs == 0);
            bool isUsable = await metadata.RunAndRecordErrorAsync(
                migration, CopyFailed, () => FetchAsync(migration, fitsAll, round.Cancel), round.Cancel).ConfigureAwait(false);
            if (!isUsable)
            {
                round.Fault = $"cannot read the objects of {migration.Bucket} from the source; "
                    + "'s3d admin migrate status' shows why";
            }
        }

        round.Progress = null;
    }

    private async Task FetchAsync(MigrationRow migration, bool fitsAll, CancellationToken cancel)
    {
        if (migration.PendingVersions == 0
            || await metadata.FindAsync(migration.Bucket, cancel).ConfigureAwait(false) is not { Client: var client }
            || (client.IsOnDrives && !fitsAll && migration.Reclaim?.Consent is null))
            return;
        if (await client.FindWeakestKeysAsync(cancel).ConfigureAwait(false) is { } isWeak)
            await FetchPendingAsync(migration, isWeak, cancel).ConfigureAwait(false);
        await FetchPendingAsync(migration, static _ => true, cancel).ConfigureAwait(false);
    }

    private async Task FetchPendingAsync(MigrationRow migration, Func<string, bool> isWanted, CancellationToken cancel)
    {
        using var stopWaiting = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<Task> running = [];
        try
        {
            var list = new ListPendingFetches { Bucket = migration.Bucket, Limit = PageRows };
            for (int skips = 0, atOnce = FetchTransfers.AtOnceMax; ;)
            {
                QueryResult page = await metadata.Store.QueryAsync(new Query { ListPendingFetches = list.Clone() }, cancel)
                    .ConfigureAwait(false);
                if (metadata.SourceOf(page) is not { Phase: <= MigrationPhase.CutOver } source
                    || !Equals(source.Migration.Reclaim?.Consent, migration.Reclaim?.Consent))
                    return;
                _throttle.Follow(source.Migration);
                long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                foreach ((ListEntry entry, PendingFetch pending) in page.Entries.Zip(page.Moves.PendingFetches))
                {
                    // Each "finish" request retries all failing versions at once, whatever their backoff.
                    if ((pending.NextMs > nowMs && pending.Asks == source.Migration.Asks) || !isWanted(entry.Version.Key))
                        continue;
                    atOnce = transfers.AtOnce(source, entry.Version);
                    await WaitUntilAtMostAsync(running, atOnce - 1).ConfigureAwait(false);
                    (CopyVerdict verdict, long bytes) = entry.Version.Remote is null
                        ? (CopyVerdict.Copy, 0)
                        : await room.AdmitAsync(entry.Version, source.Migration.Reclaim?.Consent, cancel).ConfigureAwait(false);
                    if (verdict == CopyVerdict.Copy)
                    {
                        running.Add(FetchVersionAsync(source, entry.Version, pending, bytes, stopWaiting.Token, cancel));
                    }
                    else if (verdict == CopyVerdict.Pause || ++skips > SkipsMax)
                    {
                        // Headers need no room.
                        (page.Truncated, page.NextCursor) =
                            (source.IsCutOver, ByteString.CopyFrom(KeySchema.PendingHeadersTable));
                        break;
                    }
                }

                // If the source works again, end a long pass early, so that the status stops showing the previous error.
                if (!page.Truncated
                    || (running.Count == atOnce && migration.Error.StartsWith(CopyFailed, StringComparison.Ordinal)))
                    break;
                list.After = page.NextCursor;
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
        BucketSource source, VersionRow row, PendingFetch pending, long admittedBytes, CancellationToken stopWaiting,
        CancellationToken cancel)
    {
        ListedVersion listed = ListedVersion.Of(row);
        try
        {
            Task fetch = row.Remote is null
                ? fetcher.ReadHeadersAsync(source, listed, cancel)
                : transfers.FetchDataAsync(source, listed, WaitForBandwidthAsync, cancel);
            await fetch.ConfigureAwait(false);
            if (source.Migration.Reclaim is not null)
                copied.Add(source.Migration.Move.Id, row.Key);
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            // Until all keys are reconciled, the scan removes a version that is gone, so it is no failure.
            if (error.Fault != RemoteStoreFault.Gone || source.Migration.Reconciled)
                await fetcher.RecordFailureAsync(source, listed, pending, error.Message, cancel).ConfigureAwait(false);
        }
        finally
        {
            room.OnWritten(admittedBytes);
        }

        async Task WaitForBandwidthAsync(long bytes, CancellationToken transferEnded)
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopWaiting, transferEnded);
            await _throttle.WaitAsync(source, bytes, linked.Token).ConfigureAwait(false);
        }
    }
}
