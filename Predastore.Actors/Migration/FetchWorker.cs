using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// Fetches in the background what imported versions still lack. A version that fails waits alone, and is tried for ever.
/// </summary>
internal sealed class FetchWorker(MigrationMetadata rows, VersionFetcher filler, TimeProvider time)
{
    private const string Failed = "The copy failed.";
    private const int AtOnceMax = 16;
    private const uint PageRows = 128;
    private static readonly TimeSpan LookAfter = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, TokenBucket> _limits = [];

    /// <summary>Goes once over what each move owes.</summary>
    public async Task RunAsync(JobRound round)
    {
        await foreach (MigrationRow move in rows.RunningAsync(round.Cancel).ConfigureAwait(false))
        {
            // Rows come first, so that clients can turn to this cluster early.
            if (move.Scans == 0 || move.Move.Phase > MigrationPhase.CutOver)
                continue;
            round.Progress = new JobProgress($"at bucket {move.Bucket}");
            if (!await rows.WatchAsync(move, Failed, () => PassAsync(move, round.Cancel), round.Cancel).ConfigureAwait(false))
                round.Fault = $"the old store does not give the objects of {move.Bucket}; 's3d admin move status' says why";
        }

        round.Progress = null;
    }

    private async Task PassAsync(MigrationRow move, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<Task> running = [];
        try
        {
            QueryResult page;
            ByteString after = ByteString.Empty;
            do
            {
                var owed = new ListPendingFetches { Bucket = move.Bucket, After = after, Limit = PageRows };
                page = await rows.Store.QueryAsync(new Query { ListPendingFetches = owed }, cancel).ConfigureAwait(false);
                if (rows.SourceOf(page) is not { Move.Move.Phase: <= MigrationPhase.CutOver } source)
                    return;
                long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                foreach ((ListEntry entry, PendingFetch state) in page.Entries.Zip(page.Moves.PendingFetches)
                    .Where(one => one.Second.NextMs <= nowMs || one.Second.Asks != source.Move.Asks))
                {
                    await LeaveAsync(running, AtOnceMax - 1).ConfigureAwait(false);
                    running.Add(OneAsync(source, entry.Version, state, ending.Token, cancel));
                }

                // A long pass must not show the error of the one before until its end.
                if (page.Truncated && running.Count == AtOnceMax && move.Error.StartsWith(Failed, StringComparison.Ordinal))
                {
                    await LeaveAsync(running, 0).ConfigureAwait(false);
                    return;
                }

                after = page.NextCursor;
            }
            while (page.Truncated);
            await LeaveAsync(running, 0).ConfigureAwait(false);
        }
        finally
        {
            // What waits for the limit gives up. What is under way may still succeed.
            ending.Cancel();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task LeaveAsync(List<Task> running, int count)
    {
        while (running.Count > count)
        {
            Task ended = await Task.WhenAny(running).ConfigureAwait(false);
            running.Remove(ended);
            await ended.ConfigureAwait(false);
        }
    }

    private async Task OneAsync(
        BucketSource source, VersionRow row, PendingFetch owed, CancellationToken ending, CancellationToken cancel)
    {
        ListedVersion listed = ListedVersion.Of(row);
        try
        {
            await (row.Remote is null
                ? filler.ReadHeadersAsync(source, listed, cancel)
                : filler.FillAsync(source, listed, bytes => PaceAsync(source, bytes, ending), cancel)).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault) when (fault.Fault != RemoteStoreFault.Unusable)
        {
            // Until all keys are settled, the walk removes what is gone.
            if (fault.Fault != RemoteStoreFault.Gone || source.Move.Reconciled)
                await filler.FailAsync(source, listed, owed, fault.Message, cancel).ConfigureAwait(false);
        }
    }

    // The limit is read again while a read waits, so that a higher one holds at once.
    private async Task PaceAsync(BucketSource source, long bytes, CancellationToken cancel)
    {
        TokenBucket? limit;
        lock (_limits)
        {
            if (!_limits.TryGetValue(source.Move.Move.Remote, out limit))
                _limits[source.Move.Move.Remote] = limit = new TokenBucket(time);
        }

        for (MigrationRow? move = source.Move; move is { BytesPerSecond: > 0, Move.Phase: <= MigrationPhase.CutOver };)
        {
            TimeSpan wait;
            lock (limit)
            {
                if ((wait = limit.Take(0, move.BytesPerSecond)) == TimeSpan.Zero)
                {
                    limit.Take(bytes, move.BytesPerSecond);
                    return;
                }
            }

            await Task.Delay(wait < LookAfter ? wait + TimeSpan.FromMilliseconds(1) : LookAfter, time, cancel)
                .ConfigureAwait(false);
            if (wait >= LookAfter)
                move = (await rows.FindAsync(source.Bucket.Name, cancel).ConfigureAwait(false))?.Move;
        }
    }
}
