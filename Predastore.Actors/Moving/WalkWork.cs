using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Moving;

/// <summary>
/// The walk in the background: again and again before the cut, once over what is not settled after it, and as the check at the
/// end. Its place is in the rows, so any node can go on.
/// </summary>
internal sealed class WalkWork(MoveRows rows, KeyWalk walk, TimeProvider time)
{
    // Of one bucket, before the next one has its turn.
    private const int StepsMax = 20;
    private const long PauseMinMs = 5000;

    /// <summary>Gives each move a turn.</summary>
    public async Task RunAsync(JobRound round)
    {
        int moves = 0;
        await foreach (MoveRow move in rows.RunningAsync(round.Cancel).ConfigureAwait(false))
        {
            moves++;
            if (move.Move.Phase >= MovePhase.MoveDropping)
            {
                await rows.ChangeAsync(new ChangeMove { Bucket = move.Bucket, Sweep = KeyWalk.PageRows }, round.Cancel)
                    .ConfigureAwait(false);
                round.Pause = TimeSpan.Zero;
            }
            else if (IsDue(move)
                && !await rows.WatchAsync(move, "The listing failed.", () => TurnAsync(move.Bucket, round), round.Cancel)
                    .ConfigureAwait(false))
            {
                round.Fault = $"the old store does not list the bucket {move.Bucket}; 's3d admin move status' says why";
            }
        }

        round.Progress = moves == 0 ? null : new JobProgress($"{moves} buckets are being moved in");
    }

    private bool IsDue(MoveRow move)
    {
        // A millisecond for each version keeps the repeated walks to a fraction of the old store's time.
        bool hasRested = time.GetUtcNow().ToUnixTimeMilliseconds() - move.WalkedMs is var idleMs
            && (idleMs < 0 || idleMs >= Math.Max(PauseMinMs, move.Versions + move.Markers));
        if (move.Move.Phase == MovePhase.MoveCopying)
            return move.Cursor.Length > 0 || hasRested;
        return !move.Settled
            || (move.Finish && move.OnlyFailuresAreLeft
                && (move.Cursor.Length > 0 || move.CleanChecks == 0 || move.Owed == 0 || hasRested));
    }

    private async Task TurnAsync(string bucket, JobRound round)
    {
        for (int steps = 0; steps < StepsMax; steps++)
        {
            BucketSource? source = await rows.FindAsync(bucket, round.Cancel).ConfigureAwait(false);
            if (source is not { Move.Move.Phase: <= MovePhase.MoveCut } || !IsDue(source.Move))
                return;
            WalkPage page = source.Gap is { } gap
                ? new WalkPage("", gap.After, KeyWalk.PageRows)
                : new WalkPage("", source.Move.Cursor, KeyWalk.PageRows) { MovesCursor = true, Checks = source.IsCut };
            KeyRange? done = await walk.StepAsync(source, page, round.Cancel).ConfigureAwait(false);
            if (page.MovesCursor && done is not null && done.To.Span.SequenceEqual(KeyRange.BehindAll("")))
                return;
        }

        round.Pause = TimeSpan.Zero;
    }
}
