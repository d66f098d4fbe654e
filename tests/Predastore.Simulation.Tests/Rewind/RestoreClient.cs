using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Replication;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// Starts restores. Half of them go on beside the clients, some with an outdated plan. The others run alone, so they must equal
/// their dry run, change nothing when they are repeated, and can be undone.
/// </summary>
internal sealed class RestoreClient(RewindWorld world, PointChecker points)
{
    private const int StepsMax = 100;

    private static readonly KnownLimit RepeatedMarker = new("repeat-adds-delete-marker");

    private readonly List<RestoreChecker> _checkers = [];
    private (ulong Index, KeyTimeline? Key) _lastChange;
    private ulong _lastWrite;

    public void Observe(LogEntry entry)
    {
        if (entry is { Command.ChangeRewind.Restore: not null, Result.Code: ResultCode.ResultOk })
        {
            _checkers.Add(new RestoreChecker(world, entry.Result.Rewind.Restores[0]));
            if (entry.Command.Fence is { } fence)
                _checkers[^1].NoteChangesAfter(fence.Ticket);
        }

        _checkers.ForEach(checker => checker.Observe(entry));
        _checkers.RemoveAll(checker => checker.HasEnded);
        if (entry.Command.ChangeRewind is not null && entry.Keys.Find(HasChanged) is { } key)
            _lastChange = (world.Index, key);
        if (entry.Keys.Count > 0)
            _lastWrite = world.Index;
    }

    public void Restore(BucketRow bucket)
    {
        if (points.Pick(bucket) is not { } at)
            return;
        var request = new StartRestore { Point = at.Point, Mode = (RestoreMode)world.Random.Next(3) };
        if (request.Mode == RestoreMode.Undelete && world.Random.Chance(400))
        {
            request.Point.ClearWhen();
            at = at with { Index = world.Rows.Rewind(bucket.Id)!.Horizon };
        }

        if (world.Random.Chance(150))
            request.Prefix = world.Random.Pick(ObjectClient.Prefixes);
        else if (world.Random.Chance(150))
            request.Keys.Add([world.Random.Pick(ObjectClient.Keys), world.Random.Pick(ObjectClient.Keys)]);
        request.To = world.Random.Chance(bucket.Dropped ? 500 : 200) ? $"copy{world.Random.Next(3)}" : "";
        if (request.To == "" && !bucket.Dropped && world.Index % 5 == 0)
            RunAlone(new StartRestore(request) { Limits = new RestoreLimits { BucketGeneration = bucket.Generation } }, at);
        else if (world.Random.Chance(500))
            Start(new StartRestore(request) { PlannedIndex = world.Index % 2 == 0 ? (at.Index + world.Index) / 2 : 0 }, at);
        else if (RunAlone(request, at) is { State: RestoreState.Done } job && job.TargetId == bucket.Id)
            RepeatAndUndo(job, at);
    }

    /// <summary>Sends the request of the last failed restore again.</summary>
    public void Continue()
    {
        if (world.Rows.Restores().FindLast(job => job.State == RestoreState.Failed) is { } failed)
            world.Apply(new ChangeRewind { Restore = failed.Request });
    }

    public RestoreRow Finish(RestoreRow job)
        => RunToEnd(job, running => world.Apply(new ChangeRewind { Advance = running.Id }).Rewind.Restores[0]);

    private static RestoreRow RunToEnd(RestoreRow job, Func<RestoreRow, RestoreRow> step)
    {
        for (int steps = 0; job.State == RestoreState.Running; job = step(job))
            Check(++steps < StepsMax, $"A restore does not end: {job}");
        return job;
    }

    // A restore leaves out a delete marker that could hide the current object. A repeat may add it below the restored one.
    private bool HasChanged(KeyTimeline key)
    {
        return !Significant(key.Live).SequenceEqual(Significant(key.At(world.Index - 1)));

        static IEnumerable<VersionState> Significant(IEnumerable<VersionState> versions)
            => versions.Where((version, place) => place == 0 || !version.Row.DeleteMarker);
    }

    public RestoreRow? Start(StartRestore request, ResolvedPoint at, Fence? fence = null)
    {
        CommandResult result = world.Apply(new Command { ChangeRewind = new() { Restore = request }, Fence = fence });
        RestoreRow? job = result.Rewind?.Restores[0];
        bool isRight = result.Code switch
        {
            ResultCode.ResultOk => (job!.BucketId, job.Index) == (at.BucketId, at.Index),
            ResultCode.ResultInvalidState => _checkers.Count > 0,
            ResultCode.ResultBucketExists
                => world.Rows.Bucket(request.To == "" ? world.Rows.Rewind(at.BucketId)!.Name : request.To) is not null,
            _ => false,
        };
        Check(isRight, $"{request} to #{at.Index} got {Brief.Of(result)}");
        return job;
    }

    public RestoreRow? RunAlone(StartRestore request, ResolvedPoint at)
    {
        List<RestoreKey> leftOut = [];
        RestoreRow? planned = Plan(new RestoreRow()) is { } page ? RunToEnd(page, last => Plan(last)!) : null;
        RestoreRow? job = Start(request, at) is { } started ? Finish(started) : null;
        Check(
            planned?.State == job?.State && Equals(planned?.Counts, job?.Counts)
                && (job is null || leftOut.SequenceEqual(world.LeftOut(job.Id))),
            $"The dry run of {Brief.Of(request)} was {planned?.State} {Brief.Of(planned?.Counts)}, "
            + $"and the restore {job?.State} {Brief.Of(job?.Counts)}");
        return job;

        RestoreRow? Plan(RestoreRow last)
        {
            var query = new PlanRestore { Request = request, Cursor = last.Cursor, Counts = last.Counts };
            RewindPage answer = world.Answer(new QueryRewind { Plan = query }).Rewind;
            leftOut.AddRange(answer.Keys);
            return answer.Restores.FirstOrDefault();
        }
    }

    private void RepeatAndUndo(RestoreRow job, ResolvedPoint at)
    {
        RestoreRow? again = RunAlone(new StartRestore(job.Request) { To = "" }, at);
        Check(
            again?.State == RestoreState.Done && (_lastWrite < again.Id || RepeatedMarker.Allows(_lastChange.Index < again.Id)),
            $"A repeat of restore #{job.Id} to #{job.Index} {Brief.Of(job.Request)} is {again?.State}, "
            + $"and has changed {_lastChange.Key}");
        if (!world.Random.Chance(400))
            return;
        var before = new RewindPoint { BucketId = job.BucketId, BeforeChange = job.Id };
        RunAlone(
            new StartRestore { Point = before, Mode = RestoreMode.Exact }, new ResolvedPoint(before, job.BucketId, job.Id - 1));
        world.Reached.Add("restore undone");
    }
}
