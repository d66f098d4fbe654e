using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// <para>
/// The background job that deletes migrated keys at the source, after an administrator's consent. It is the only code that
/// deletes another program's data. A key is deleted only if all of this holds:
/// </para>
/// <list type="number">
/// <item>each of its versions is copied, or was deleted by a client;</item>
/// <item>the bytes of each copy are proven;</item>
/// <item>all shards of each copy have been read back (<see cref="ReclaimJudge"/> checks these three);</item>
/// <item>the metadata copies on the data disks know all that, no hold is in force, and the consent still fits the source.</item>
/// </list>
/// <para>
/// The source itself says what is left, and the conditions depend only on committed rows. So no journal is needed: after a crash,
/// or when a drive of the source returns late, the next pass finds the rest.
/// </para>
/// </summary>
internal sealed class ReclaimWorker(
    MigrationMetadata metadata, ReclaimJudge judge, CopyRoom room, CopiedRanges copied, IMigrationCluster cluster,
    TimeProvider time)
{
    private const int PageVersions = 256, BatchKeysMax = 4096;

    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromSeconds(5), FollowPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CopiesPoll = TimeSpan.FromMilliseconds(100), CopiesWaitMax = TimeSpan.FromSeconds(20);

    private Dictionary<ulong, BucketWork> _work = [];

    /// <summary>Deletes one batch for each migration that has a consent.</summary>
    public async Task RunAsync(JobRound round)
    {
        Dictionary<ulong, BucketWork> before = _work, now = [];
        await foreach (MigrationRow migration in metadata.RunningAsync(round.Cancel).ConfigureAwait(false))
        {
            if (migration is not { Move.Phase: MigrationPhase.CutOver, Reclaim.Consent: not null })
                continue;
            BucketWork work = now[migration.Move.Id] = before.GetValueOrDefault(migration.Move.Id) is { } known
                && known.Pass.Asks == migration.Asks ? known : new BucketWork(migration.Asks);
            if (time.GetTimestamp() < work.BlockedUntil)
                continue;
            round.Progress = new JobProgress($"deleting migrated keys of {migration.Bucket} at the source");
            if (await RunBatchAsync(migration, work, round.Cancel).ConfigureAwait(false))
                round.Pause = TimeSpan.Zero;
            else if (migration.PendingVersions > migration.Failing)
                round.Pause ??= FollowPause;
        }

        (_work, round.AwaitsChange, round.Progress) = (now, now.Count == 0, null);
    }

    private long After(TimeSpan pause) => time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);

    // True if there was something to do.
    private async Task<bool> RunBatchAsync(MigrationRow migration, BucketWork work, CancellationToken cancel)
    {
        // The pass gives way to the copy while it finds nothing. Its pause ends when the copy does.
        long uncopied = migration.PendingVersions - migration.Failing;
        bool isPassDue = time.GetTimestamp() >= work.PassAt || (uncopied == 0 && work.Uncopied > 0);
        (string First, string Last)? range = isPassDue && work.Pass.IsProductive ? null : copied.Take(migration.Move.Id);
        if (range is not null)
            work.CopiedAt = time.GetTimestamp();
        else if (!isPassDue || (!work.Pass.IsProductive && uncopied > 0 && time.GetElapsedTime(work.CopiedAt) < BatchTimeMax))
            return false;

        var progress = new ReclaimProgress { Move = migration.Move.Id };
        bool isDone = false;
        try
        {
            isDone = await FindAsync(migration, progress, cancel).ConfigureAwait(false) is { } source
                && await GatherAsync(source, work.Pass, range, cancel).ConfigureAwait(false) is { } batch
                && (batch.Count == 0
                    || await DeleteAsync(source, batch, work.Pass, range is null, progress, cancel).ConfigureAwait(false));
        }
        catch (RemoteStoreException error)
        {
            progress.Waits = error.Message;
        }
        finally
        {
            // The pass has gone past keys that were not deleted.
            if (!isDone)
                (work.Pass, work.PassAt, work.BlockedUntil) = (new ReclaimPass(migration.Asks), 0, After(BatchTimeMax));
        }

        if (isDone)
            room.OnDeletionCaughtUp();
        if (work.Pass.Cursor is null)
        {
            (progress.End, TimeSpan pause) = work.Pass.Restart();
            (work.PassAt, work.Uncopied) = (After(pause), uncopied);
        }

        if (progress is not { Keys: 0, End: null } || progress.Waits != migration.Reclaim.Waits)
            await ReportAsync(migration, progress, cancel).ConfigureAwait(false);
        return isDone;
    }

    // Null if nothing may be deleted now.
    private async Task<BucketSource?> FindAsync(MigrationRow migration, ReclaimProgress progress, CancellationToken cancel)
    {
        var query = new Query { ListMoves = new ListMoves { Bucket = migration.Bucket } };
        QueryResult found = await metadata.Store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (found.Holds is { PausesDeletions: true } or { KeepsUnknownShards: true })
        {
            progress.Waits = "A recovery hold is in force. 's3d admin recovery status' says how to release it.";
            return null;
        }

        return metadata.SourceOf(found) is { Phase: MigrationPhase.CutOver, Client: IReclaimableSource } source
            && source.Migration.Move.Id == migration.Move.Id
            && migration.Reclaim.Consent.Equals(source.Migration.Reclaim?.Consent)
            ? source
            : null;
    }

    // The keys of a range, or the next ones of the pass, that meet the first three conditions. Null if the migration has changed.
    private async Task<List<Leftover>?> GatherAsync(
        BucketSource source, ReclaimPass pass, (string First, string Last)? range, CancellationToken cancel)
    {
        List<Leftover> batch = [];
        string? after = range is (var first, _) ? KeyRange.MarkerBefore(first) : pass.Cursor;
        for (long started = time.GetTimestamp(); after is not null;)
        {
            LeftoverPage page = await ((IReclaimableSource)source.Client)
                .ListLeftoversAsync(source.Migration, after, PageVersions, cancel).ConfigureAwait(false);
            Leftover[] keys = [.. page.Keys.Where(key => range is null || KeyRange.Compare(key.Key, range.Value.Last) <= 0)];
            if (await judge.JudgeAsync(source, keys, cancel).ConfigureAwait(false) is not { } verdicts)
                return null;
            batch.AddRange(verdicts.Where(verdict => verdict.Fate == KeyFate.Delete).Select(verdict => verdict.Key));
            if (range is null)
                pass.Advance(page, verdicts);
            after = range is (_, var last) && page.Last is not null && KeyRange.Compare(page.Last, last) >= 0 ? null : page.Last;
            if (batch.Count >= BatchKeysMax || time.GetElapsedTime(started) > BatchTimeMax
                || (range is null && !pass.IsProductive))
                break;
        }

        if (range is not null && after is not null)
        {
            copied.Add(source.Migration.Move.Id, after);
            copied.Add(source.Migration.Move.Id, range.Value.Last);
        }

        return batch;
    }

    // False if the fourth condition does not hold.
    private async Task<bool> DeleteAsync(
        BucketSource source, List<Leftover> batch, ReclaimPass pass, bool isOfPass, ReclaimProgress progress,
        CancellationToken cancel)
    {
        // An idle cluster writes its metadata copies only with the next real change, so one follows the index.
        var unchanged = new ReclaimProgress { Move = progress.Move, Waits = source.Migration.Reclaim.Waits };
        if (!await ReportAsync(source.Migration, new(unchanged) { BeginsBatch = true }, cancel).ConfigureAwait(false)
            || await metadata.Store.QueryAsync(new Query { ListMoves = new() { Bucket = source.Bucket.Name } }, cancel)
                .ConfigureAwait(false) is not { Moves.Moves: [{ Reclaim.Batch: var number }], ReadIndex: var index }
            || !await ReportAsync(source.Migration, unchanged, cancel).ConfigureAwait(false))
            return false;
        for (long started = time.GetTimestamp(); !await cluster.HaveMetadataCopiesAsync(index, cancel).ConfigureAwait(false);)
        {
            if (time.GetElapsedTime(started) > CopiesWaitMax)
            {
                progress.Waits = "Too few metadata copies on the data disks are current. 's3d status' says why.";
                return false;
            }

            await Task.Delay(CopiesPoll, time, cancel).ConfigureAwait(false);
        }

        if (await FindAsync(source.Migration, progress, cancel).ConfigureAwait(false) is not { } current)
            return false;

        // The metadata copies may lack a later batch of another leader.
        MigrationRow copiedRow = current.Migration.Clone();
        copiedRow.Reclaim.Batch = number;
        string?[] refusals = await ((IReclaimableSource)current.Client).DeleteAsync(copiedRow, batch, cancel)
            .ConfigureAwait(false);
        foreach ((Leftover key, string? refusal) in batch.Zip(refusals))
        {
            if (refusal is null)
            {
                (progress.Keys, progress.Bytes) = (progress.Keys + 1, progress.Bytes + key.Versions.Sum(one => (long)one.Size));
                pass.OnDeleted();
            }
            else if (isOfPass)
            {
                pass.Keep(key.Key, refusal);
            }
        }

        return true;
    }

    private async Task<bool> ReportAsync(MigrationRow migration, ReclaimProgress progress, CancellationToken cancel)
        => await metadata.ChangeAsync(new ChangeMove { Bucket = migration.Bucket, Progress = progress }, cancel)
            .ConfigureAwait(false) is { Code: ResultCode.ResultOk };

    // The times are timestamps.
    private sealed class BucketWork(uint asks)
    {
        public ReclaimPass Pass { get; set; } = new(asks);

        /// <summary>The versions that the copy had left when the last pass ended.</summary>
        public long Uncopied { get; set; }

        public long PassAt { get; set; }

        public long CopiedAt { get; set; }

        public long BlockedUntil { get; set; }
    }
}
