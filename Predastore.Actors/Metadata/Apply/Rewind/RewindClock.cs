using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// The time marks, and the age of the history. One machine has no second clock to compare with, so a wall clock that jumps ahead
/// would expire everything at once. The age follows the wall clock at most twice as fast as the leader's monotonic clock.
/// </summary>
internal sealed class RewindClock(ApplyContext context)
{
    private const int MarksPerCommandMax = 5000, AheadSecondsMax = 300;

    private readonly MetadataWriter _rows = context.Rows;

    private RewindCounters Counters => _rows.Counters().Rewind;

    private long Second => context.TimeMs / TimeSpan.MillisecondsPerSecond;

    public RewindTime Now() => new() { WallMs = context.CreationTimeMs, AgeMs = Counters.Clock.AgeMs };

    /// <summary>Gives the second of this command a mark, unless it or a later one has one.</summary>
    public void Mark()
    {
        if (Second <= Counters.NewestSecond)
            return;
        // Nobody ticks while there is nothing to expire, and that time need not be caught up.
        if (Counters.NewestSecond <= Counters.ExpiredSecond && Counters.Rows == 0)
            (Counters.Clock.WallMs, Counters.LagMs) = (context.TimeMs, 0);
        Counters.NewestSecond = Second;
        Put(new TimeMark { Second = Second, Index = context.Index, Stamp = _rows.Counters().Stamp, AgeMs = Now().AgeMs });
    }

    public CommandResult Tick(TickRewind tick)
    {
        RewindTime clock = Counters.Clock;
        if (tick.IfAgeMs != clock.AgeMs)
            return Refuse(ResultCode.ResultConflict, "the history has another age by now");
        long elapsedMs = Math.Clamp(tick.ElapsedMs, 0, RewindCounters.TickMsMax);
        long lagMs = Math.Clamp(
            Counters.LagMs + context.TimeMs - clock.WallMs - elapsedMs, 0, tick.KeepSeconds * TimeSpan.MillisecondsPerSecond);
        long caughtUpMs = Math.Min(lagMs, elapsedMs);
        (clock.WallMs, clock.AgeMs, Counters.LagMs) = (context.TimeMs, clock.AgeMs + elapsedMs + caughtUpMs, lagMs - caughtUpMs);

        bool wasAhead = Counters.NewestSecond > Second + AheadSecondsMax && !_rows.Counters().IsClockBehind(context.TimeMs);
        bool hasMore = wasAhead ? DeleteFutureMarks() : DeleteExpiredMarks(tick.KeepSeconds);
        return new CommandResult { Rewind = new RewindPage { More = hasMore } };
    }

    private bool DeleteExpiredMarks(uint keepSeconds)
    {
        for (int deleted = 0; deleted < MarksPerCommandMax; deleted++)
        {
            if (_rows.TimeMarkFrom(Counters.ExpiredSecond + 1) is not { } mark)
                return false;
            var end = new RewindTime { WallMs = (mark.Second + 1) * TimeSpan.MillisecondsPerSecond, AgeMs = mark.AgeMs };
            if (!Counters.HasExpired(end, keepSeconds, context.ExpiryTimeMs))
                return false;
            _rows.Delete(KeySchema.TimeMark(mark.Second));
            Counters.ExpiredSecond = mark.Second;
        }

        return true;
    }

    // No new mark can be added below them. The first one moves to now, so earlier seconds keep their meaning.
    private bool DeleteFutureMarks()
    {
        List<TimeMark> marks = _rows.Page([KeySchema.TimeMarkTable], KeySchema.TimeMark(Second), MarksPerCommandMax)
            .ConvertAll(row => TimeMark.Parser.ParseFrom(row.Value));
        marks.ForEach(mark => _rows.Delete(KeySchema.TimeMark(mark.Second)));
        if (marks.Count > 0)
            Put(new TimeMark(marks[0]) { Second = Second });
        Counters.ExpiredSecond = Math.Min(Counters.ExpiredSecond, Second - 1);
        if (marks.Count == MarksPerCommandMax)
            return true;
        Counters.ErasedSecond = Counters.NewestSecond;
        Counters.NewestSecond = marks.Count > 0 ? Second : Second - 1;
        return false;
    }

    private void Put(TimeMark mark) => _rows.Put(KeySchema.TimeMark(mark.Second), mark);
}
