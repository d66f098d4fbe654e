using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// The background job that keeps the metadata of migrating buckets in step with their sources. Before the cutover it scans the
/// source repeatedly. After the cutover it scans the unreconciled keys once. Before the end it scans for late writes. It also
/// runs the verification, and cleans up after a migration. Its cursor is persisted, so any node can continue.
/// </summary>
internal sealed class ScanWorker(MigrationMetadata metadata, KeyScan scan, TimeProvider time)
{
    // Steps for one bucket before the job continues with the next bucket.
    private const int StepsMax = 20;
    private const long PauseMinMs = 5000;

    private static readonly TimeSpan EndPoll = TimeSpan.FromMilliseconds(250);

    private readonly MigrationVerifier _verifier = new(metadata, scan);
    private readonly DoubtCheck _doubts = new(metadata, scan, time);

    // When the source of each running migration was last checked.
    private Dictionary<ulong, long> _checkedAt = [];

    /// <summary>Runs a bounded number of steps for each migration.</summary>
    public async Task RunAsync(JobRound round)
    {
        int count = 0;
        var times = new CreationTimes();
        (Dictionary<ulong, long> before, _checkedAt) = (_checkedAt, []);
        await foreach (MigrationRow migration in metadata.RunningAsync(round.Cancel).ConfigureAwait(false))
        {
            count++;
            bool isCheckDue = !before.TryGetValue(migration.Move.Id, out long at)
                || time.GetElapsedTime(at).TotalMilliseconds >= PauseMinMs;
            if (!isCheckDue)
                _checkedAt[migration.Move.Id] = at;

            // The deletion at the source is about to end the migration, and this job then cleans up.
            if (migration is { PendingVersions: 0, Reclaim: { Consent: not null, HasKept: false } })
                round.Pause ??= EndPoll;
            if (migration is { Verification: null, IsPaused: false, Move.Phase: <= MigrationPhase.CutOver }
                && metadata.Store.FeatureLevel >= Feature.VerifiedMoves)
                await _verifier.RequireAsync(migration, round.Cancel).ConfigureAwait(false);
            if (migration.Move.Phase >= MigrationPhase.Dropping)
            {
                var sweep = new ChangeMove { Bucket = migration.Bucket, Sweep = KeyScan.PageRows };
                await metadata.ChangeAsync(sweep, round.Cancel).ConfigureAwait(false);
                round.Pause = TimeSpan.Zero;
            }
            else if (HasWork(migration) || _doubts.IsDue(migration) || (isCheckDue && IsSuspect(migration)))
            {
                await ScanAsync(migration, isCheckDue ? times : null, round).ConfigureAwait(false);
            }
        }

        round.AwaitsChange = count == 0;
        round.Progress = count == 0 ? null : new JobProgress($"migrating {Plural.Count(count, "bucket")}");
    }

    // Without a scan, only the failing fetches show that the source has lost its data.
    private static bool IsSuspect(MigrationRow migration) => migration is { IsPaused: true } or { Failing: > 0, Reclaim: null };

    private async Task ScanAsync(MigrationRow migration, CreationTimes? times, JobRound round)
    {
        string error = "";
        try
        {
            if (times is not null && !await CheckSourceAsync(migration, times, round.Cancel).ConfigureAwait(false))
                return;
            await RunStepsAsync(migration, round).ConfigureAwait(false);
        }
        catch (RemoteStoreException failure)
        {
            error = $"{MigrationRow.ListingFailed} {failure.Message}";
            round.Fault = $"cannot list the bucket {migration.Bucket} in the source; 's3d admin migrate status' shows why";
        }

        await metadata.RecordErrorAsync(migration, MigrationRow.ListingFailed, error, round.Cancel).ConfigureAwait(false);
    }

    private async Task<bool> CheckSourceAsync(MigrationRow migration, CreationTimes times, CancellationToken cancel)
    {
        bool isSame = await metadata.FindEvenIfChangedAsync(migration.Bucket, cancel).ConfigureAwait(false) is { } source
            && await scan.Guard.CheckAsync(source, times, cancel).ConfigureAwait(false);
        _checkedAt[migration.Move.Id] = time.GetTimestamp();
        return isSame;
    }

    private bool HasWork(MigrationRow migration)
    {
        if (migration.IsPaused)
            return false;
        if (MigrationVerifier.IsReady(migration))
            return true;

        // Once keys are deleted at the source, the deletion itself finds late writes.
        if (migration.Reclaim is not null)
            return false;

        // A pause of one millisecond per version keeps the repeated scans to a fraction of the source's time.
        long idleMs = time.GetUtcNow().ToUnixTimeMilliseconds() - migration.ScannedMs;
        bool isPauseOver = idleMs < 0 || idleMs >= Math.Max(PauseMinMs, migration.Versions + migration.Markers);
        bool isMidScan = migration.Cursor.Length > 0;
        if (migration.Move.Phase == MigrationPhase.Copying)
            return isMidScan || isPauseOver;
        if (!migration.Reconciled)
            return true;

        // Only the check for late writes is left. It starts after "finish", once everything readable has been copied.
        return migration.Finish && migration.OnlyFailuresAreLeft
            && (isMidScan || migration.CleanChecks == 0 || migration.CanEnd || isPauseOver);
    }

    private async Task RunStepsAsync(MigrationRow migration, JobRound round)
    {
        string bucket = migration.Bucket;
        if (_doubts.IsDue(migration))
            await _doubts.RunAsync(migration, round.Cancel).ConfigureAwait(false);
        for (int steps = 0; steps < StepsMax; steps++)
        {
            BucketSource? source = await metadata.FindEvenIfChangedAsync(bucket, round.Cancel).ConfigureAwait(false);
            if (source is not { Phase: <= MigrationPhase.CutOver } || !HasWork(source.Migration))
                return;
            if (MigrationVerifier.IsReady(source.Migration))
            {
                await _verifier.StepAsync(source, round.Cancel).ConfigureAwait(false);
                continue;
            }

            // The feature level may have risen since the round began, and this step could end the migration without a
            // verification.
            if (source is { WillBeVerified: true, Migration.Verification: null })
                return;
            ScanPage page = source.NextUnreconciled is { } unreconciled
                ? new ScanPage("", unreconciled.After, KeyScan.PageRows)
                : new ScanPage("", source.Migration.Cursor, KeyScan.PageRows)
                {
                    AdvancesCursor = true,
                    FindsLateWrites = source.IsCutOver,
                };
            KeyRange? compared = await scan.StepAsync(source, page, round.Cancel).ConfigureAwait(false);
            if (page.AdvancesCursor && compared is not null && compared.To.Span.SequenceEqual(KeyRange.BehindAll("")))
                return;
        }

        round.Pause = TimeSpan.Zero;
    }
}
