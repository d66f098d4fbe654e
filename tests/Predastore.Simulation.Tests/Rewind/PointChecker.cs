using Predastore.Actors.Metadata;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>A point that can be read, and the log index whose state it must show.</summary>
internal sealed record ResolvedPoint(RewindPoint Point, ulong BucketId, ulong Index);

/// <summary>
/// Picks points in time, and checks what they mean. A second shows no change that is dated in it or later, shows all that came
/// before any clock reached it, and keeps its meaning. A point is refused only outside the window.
/// </summary>
internal sealed class PointChecker(RewindWorld world)
{
    private const int AheadSecondsMax = 300;

    private static readonly KnownLimit FutureSeconds = new("future-seconds-change");

    // For each log index: the second of its command, and the same or 0, by whether it changed a bucket with rewind.
    private readonly List<long> _seconds = [0], _changeSeconds = [0];
    private readonly Dictionary<long, ulong> _meanings = [];
    private readonly Dictionary<ulong, ulong> _deletedAt = [];
    private long _erasedSecond;

    public void Observe(LogEntry entry)
    {
        long second = entry.Command.TimeMs / 1000;
        _seconds.Add(second);
        _changeSeconds.Add(entry.Keys.Exists(key => world.Rows.Rewind(key.BucketId)?.Setting.KeepSeconds > 0) ? second : 0);
        if (entry is { Command.DeleteBucket: not null, Result.Code: ResultCode.ResultOk })
            _deletedAt[entry.Result.Bucket.Id] = world.Index;
        if (entry.Command.ChangeRewind?.Tick is null || entry.Before.Counters().Rewind?.NewestSecond is not { } newest
            || newest <= world.Rows.Counters().Rewind.NewestSecond)
            return;

        // The leader has deleted the marks of a clock that was far ahead. Those seconds get a new meaning when they come.
        Check(
            FutureSeconds.Allows(newest > second + AheadSecondsMax), $"A tick at {second} has deleted the time mark of {newest}");
        _erasedSecond = newest;
        world.Reached.Add("future marks deleted");
        for (int i = 0; i < _seconds.Count; i++)
            (_seconds[i], _changeSeconds[i]) = (Math.Min(_seconds[i], second), Math.Min(_changeSeconds[i], second - 1));
        foreach (long future in _meanings.Keys.Where(known => known >= second).ToList())
            _meanings.Remove(future);
    }

    /// <summary>Mostly inside the window, and often at its start. Null if the point was rightly refused.</summary>
    public ResolvedPoint? Pick(BucketRow bucket)
    {
        int first = (int)(world.Rows.Rewind(bucket.Id)?.EarliestIndex ?? bucket.Id), span = (int)world.Index - first + 1;
        int change = first + world.Random.Next(world.Random.Chance(150) ? Math.Min(span, 3) : span);
        RewindPoint point = bucket.Dropped || world.Random.Chance(300)
            ? new() { BucketId = bucket.Id }
            : new() { Bucket = bucket.Name };
        if (world.Random.Chance(500))
            point.BeforeChange = (ulong)change;
        else
            point.Second = _seconds[change] + world.Random.Next(2);
        return Resolve(bucket, point);
    }

    public ResolvedPoint? Resolve(BucketRow bucket, RewindPoint point)
    {
        var query = new QueryRewind { Resolve = point };
        QueryResult found = world.Answer(query);
        if (found.Code == ResultCode.ResultUnmarked)
        {
            world.Apply(new ChangeRewind { Mark = true });
            found = world.Answer(query);
            if (found.Code == ResultCode.ResultUnmarked && _seconds[^1] < point.Second)
                return null;
        }

        RewindRow? state = world.Rows.Rewind(bucket.Id);
        bool isOn = state?.Setting.KeepSeconds > 0;
        ulong next = point.HasSecond && isOn ? FirstChangeFrom(point.Second) : point.BeforeChange;
        bool isInside = isOn && next > state!.EarliestIndex && (!bucket.Dropped || next <= _deletedAt[bucket.Id]);
        Check(
            found.Code == (isInside ? ResultCode.ResultOk : ResultCode.ResultOutsideWindow),
            $"{point} is before change {next} of {state}, and got {found.Code} {found.Message}");
        return isInside ? new ResolvedPoint(point, bucket.Id, next - 1) : null;
    }

    // 0 if the mark has expired, or if the clock was set back before the second and has then skipped it.
    private ulong FirstChangeFrom(long second)
    {
        if (second <= world.Rows.Counters().Rewind.ExpiredSecond)
            return 0;
        TimeMark? mark = world.Rows.TimeMarkFrom(second);
        if (second <= _erasedSecond && mark?.Second > _erasedSecond)
            return 0;
        ulong next = mark?.Index ?? 0;
        (int earliest, int latest) = (_seconds.FindIndex(one => one >= second), _changeSeconds.FindIndex(one => one >= second));
        Check(
            earliest > 0 && (int)next >= earliest && (latest < 0 || (int)next <= latest),
            $"The second {second} begins at change {next}, and not between {earliest} and {latest}");
        Check(
            _meanings.TryAdd(second, next) || _meanings[second] == next,
            $"The second {second} began at change {_meanings[second]}, and now at {next}");
        return next;
    }
}
