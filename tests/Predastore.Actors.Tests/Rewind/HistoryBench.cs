using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A state machine of a new store, with a window of one hour. Each test ends with a count of all references.</summary>
public abstract class HistoryBench : IDisposable
{
    protected const uint Window = 3600;

    protected HistoryBench()
    {
        Run(new() { RaiseLevel = new() { Level = 2 } });
        Run(new() { CountUsage = new() { Limit = 1 } });
        Run(new() { RaiseLevel = new() { Level = 3, Origin = 7 } });
        Run(new() { RaiseLevel = new() { Level = Feature.Rewind, RewindSeconds = Window } });
    }

    protected Bench Bench { get; } = new();

    public void Dispose()
    {
        RowCensus.Check(Bench.Store, "after the test");
        Bench.Dispose();
        GC.SuppressFinalize(this);
    }

    protected CommandResult Run(Command command, ResultCode expected = ResultCode.ResultOk)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        CommandResult result = Bench.Execute(command);
        Assert.True(result.Code == expected, $"{result.Code}: {result.Message}");
        return result;
    }

    protected CommandResult Change(ChangeRewind change, ResultCode expected = ResultCode.ResultOk)
        => Run(new() { ChangeRewind = change }, expected);

    protected QueryResult Ask(QueryRewind query) => Bench.Ask(new() { Rewind = query });

    protected RewindRow StateOf(BucketRow bucket)
        => Ask(new() { Buckets = new() { BucketId = bucket.Id } }).Rewind.Buckets[0].Row;

    protected void SetWindow(ulong bucketId, uint seconds, bool locked = false)
        => Change(new() { Set = new() { BucketId = bucketId, Setting = new() { KeepSeconds = seconds, Locked = locked } } });

    /// <summary>Begins the next second, which shows all changes so far.</summary>
    protected RewindPoint Now(BucketRow bucket)
    {
        Bench.NowMs += 1000;
        return new RewindPoint { BucketId = bucket.Id, Second = Bench.NowMs / 1000 };
    }

    /// <summary>Takes objects as "key=etag key=etag".</summary>
    protected void Put(BucketRow bucket, string objects)
    {
        foreach (string[] pair in objects.Split(' ').Select(one => one.Split('=')))
            Run(Bench.PutCommand(bucket, pair[0], pair[1]));
    }

    protected void PutMany(BucketRow bucket, int count, string etag)
        => Put(bucket, string.Join(' ', Enumerable.Range(0, count).Select(number => $"k{number:0000}={etag}")));

    protected void Tag(string key, string value)
        => Run(
            new() { UpdateVersion = new() { Bucket = "b", Key = key, SetTags = true, Tags = { new Pair { Value = value } } } });

    protected string Objects(string bucket = "b") => Show(new() { Bucket = bucket, Limit = 1000 });

    protected string Objects(RewindPoint point) => Show(new() { At = point, Limit = 2 });

    protected string Show(ListVersions query) => string.Join(
        ' ', Entries(query).Select(entry => entry.Version is { } row ? $"{row.Key}={row.Etag}" : entry.CommonPrefix));

    protected List<(string Key, string Id)> VersionIds() => Entries(new() { Bucket = "b", AllVersions = true, Limit = 1000 })
        .ConvertAll(entry => (entry.Version.Key, VersionId.Format(entry.Version)));

    protected void DeleteAllVersions() => VersionIds().ForEach(one => Bench.Delete("b", one.Key, one.Id, bypass: true));

    protected void DeleteBucket()
    {
        DeleteAllVersions();
        Run(new() { DeleteBucket = new() { Name = "b" } });
    }

    /// <summary>Runs a restore to its end, and checks that its dry run has predicted it.</summary>
    protected RestoreRow Restore(StartRestore request, RestoreState expected = RestoreState.Done)
    {
        var planned = new RestoreRow();
        while (planned.State == RestoreState.Running)
        {
            QueryResult page = Ask(
                new() { Plan = new() { Request = request, Cursor = planned.Cursor, Counts = planned.Counts } });
            Assert.True(page.Code == ResultCode.ResultOk, page.Message);
            planned = page.Rewind.Restores[0];
        }

        RestoreRow job = Finish(Start(request));
        Assert.Equal((expected, expected, planned.Counts, planned.Error), (planned.State, job.State, job.Counts, job.Error));
        return job;
    }

    protected RestoreRow Start(StartRestore request) => Change(new() { Restore = request }).Rewind.Restores[0];

    protected RestoreRow Finish(RestoreRow job)
    {
        while (job.State == RestoreState.Running)
            job = Change(new() { Advance = job.Id }).Rewind.Restores[0];
        return job;
    }

    /// <summary>Lets minutes pass, with a leader that ticks and expires once in each.</summary>
    protected void Wait(int minutes)
    {
        for (int minute = 0; minute < minutes; minute++)
        {
            Bench.NowMs += 60_000;
            long ageMs = Bench.Counters().Rewind.Clock.AgeMs;
            Change(new() { Tick = new() { IfAgeMs = ageMs, ElapsedMs = 60_000, KeepSeconds = Window } });
            RewindPage page = Ask(new() { Buckets = new() }).Rewind;
            foreach (RewindBucket bucket in page.Buckets.Where(one => one.IsDue(page.Counters, Bench.NowMs)))
                Change(new() { Expire = new() { BucketId = bucket.Row.BucketId } });
        }
    }

    protected void Evict(BucketRow bucket, long bytes)
        => Change(new() { Expire = new() { BucketId = bucket.Id, EvictBytes = bytes, IfHorizon = StateOf(bucket).Horizon } });

    /// <summary>Writes the commands so far into the directory <c>GOLDEN_LOGS</c>, if that is set.</summary>
    protected void WriteGoldenLog(string name)
    {
        Bench.WriteGoldenLog(name);
    }

    private List<ListEntry> Entries(ListVersions query)
    {
        QueryResult page = Bench.Ask(new() { ListVersions = query });
        Assert.True(page.Code == ResultCode.ResultOk, page.Message);
        var next = new ListVersions(query) { After = page.NextAfter, AfterVersion = page.NextAfterVersion };
        return [.. page.Entries, .. page.Truncated ? Entries(next) : []];
    }
}
