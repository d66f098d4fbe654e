using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// The walk in the background: again and again before the cut, once over what is not settled after it, and as the check at the
/// end. The verification takes turns with it. Its place is in the rows, so any node can go on.
/// </summary>
internal sealed class ScanWorker(MigrationMetadata rows, KeyScan walk, TimeProvider time)
{
    // Of one bucket, before the next one has its turn.
    private const int StepsMax = 20;
    private const long PauseMinMs = 5000;

    private readonly MigrationVerifier _verifier = new(rows, walk);

    /// <summary>Gives each move a turn.</summary>
    public async Task RunAsync(JobRound round)
    {
        int moves = 0;
        await foreach (MigrationRow move in rows.RunningAsync(round.Cancel).ConfigureAwait(false))
        {
            moves++;
            if (move is { Verification: null, Move.Phase: <= MigrationPhase.CutOver }
                && rows.Store.FeatureLevel >= Feature.VerifiedMoves)
                await _verifier.RequireAsync(move, round.Cancel).ConfigureAwait(false);
            if (move.Move.Phase >= MigrationPhase.Dropping)
            {
                await rows.ChangeAsync(new ChangeMove { Bucket = move.Bucket, Sweep = KeyScan.PageRows }, round.Cancel)
                    .ConfigureAwait(false);
                round.Pause = TimeSpan.Zero;
            }
            else if (IsDue(move)
                && !await rows.WatchAsync(move, MigrationRow.ListingFailed, () => TurnAsync(move.Bucket, round), round.Cancel)
                    .ConfigureAwait(false))
            {
                round.Fault = $"the old store does not list the bucket {move.Bucket}; 's3d admin move status' says why";
            }
        }

        round.Progress = moves == 0 ? null : new JobProgress($"{moves} buckets are being moved in");
    }

    private bool IsDue(MigrationRow move)
    {
        if (MigrationVerifier.IsDue(move))
            return true;

        // A millisecond for each version keeps the repeated walks to a fraction of the old store's time.
        bool hasRested = time.GetUtcNow().ToUnixTimeMilliseconds() - move.ScannedMs is var idleMs
            && (idleMs < 0 || idleMs >= Math.Max(PauseMinMs, move.Versions + move.Markers));
        if (move.Move.Phase == MigrationPhase.Copying)
            return move.Cursor.Length > 0 || hasRested;
        return !move.Reconciled
            || (move.Finish && move.OnlyFailuresAreLeft
                && (move.Cursor.Length > 0 || move.CleanChecks == 0 || move.CanEnd || hasRested));
    }

    private async Task TurnAsync(string bucket, JobRound round)
    {
        for (int steps = 0; steps < StepsMax; steps++)
        {
            BucketSource? source = await rows.FindAsync(bucket, round.Cancel).ConfigureAwait(false);
            if (source is not { Move.Move.Phase: <= MigrationPhase.CutOver } || !IsDue(source.Move))
                return;
            if (MigrationVerifier.IsDue(source.Move))
            {
                await _verifier.StepAsync(source, round.Cancel).ConfigureAwait(false);
                continue;
            }

            // The level may have risen since the round began, and this step could end the migration.
            if (source is { IsVerified: true, Move.Verification: null })
                return;
            ScanPage page = source.Gap is { } gap
                ? new ScanPage("", gap.After, KeyScan.PageRows)
                : new ScanPage("", source.Move.Cursor, KeyScan.PageRows) { MovesCursor = true, Checks = source.IsCut };
            KeyRange? done = await walk.StepAsync(source, page, round.Cancel).ConfigureAwait(false);
            if (page.MovesCursor && done is not null && done.To.Span.SequenceEqual(KeyRange.BehindAll("")))
                return;
        }

        round.Pause = TimeSpan.Zero;
    }
}
