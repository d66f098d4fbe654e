using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.RewindInterop;

/// <summary>Runs the commands of rewind on any state machine of the tests.</summary>
internal sealed class RewindDriver(Func<Command, CommandResult> run, Func<Query, QueryResult> ask)
{
    public CommandResult Try(ChangeRewind change) => run(new Command { ChangeRewind = change });

    public CommandResult Must(Command command)
    {
        CommandResult result = run(command);
        Assert.True(result.Code == ResultCode.ResultOk, $"{command.OpCase}: {result.Code} {result.Message}");
        return result;
    }

    public CommandResult Must(ChangeRewind change) => Must(new Command { ChangeRewind = change });

    public void Enable(bool locked = false, ulong bucketId = 0) => Must(
        new ChangeRewind { Set = new() { BucketId = bucketId, Setting = new() { KeepSeconds = 3600, Locked = locked } } });

    /// <summary>The state of the existing bucket with a name, or else of the last one that was deleted.</summary>
    public RewindRow State(string bucket)
        => ask(new Query { Rewind = new() { Buckets = new() { Name = bucket } } }).Rewind.Buckets[0].Row;

    public RewindPoint Now(string bucket)
        => new() { BucketId = State(bucket).BucketId, BeforeChange = Must(new ChangeRewind { Mark = true }).Index };

    public IList<PastRow> Log(string bucket)
        => ask(new Query { Rewind = new() { Log = new() { BucketId = State(bucket).BucketId } } }).Rewind.Log;

    public void DeleteBucket(string bucket)
    {
        var all = new ListVersions { Bucket = bucket, AllVersions = true, Limit = 1000 };
        foreach (VersionRow row in ask(new Query { ListVersions = all }).Entries.Select(entry => entry.Version))
        {
            var item = new DeleteItem { Key = row.Key, VersionId = VersionId.Format(row) };
            Must(new Command { DeleteVersions = new() { Bucket = bucket, Items = { item } } });
        }

        Must(new Command { DeleteBucket = new() { Name = bucket } });
    }

    public void Purge(string bucket) => Must(new ChangeRewind { Purge = new() { BucketId = State(bucket).BucketId } });

    /// <summary>For buckets that fit into one step.</summary>
    public void Restore(RewindPoint point, string to = "", RestoreMode mode = RestoreMode.KeepNew)
    {
        RestoreRow job = Must(new ChangeRewind { Restore = new() { Point = point, To = to, Mode = mode } }).Rewind.Restores[0];
        Assert.True(job is { State: RestoreState.Done, Counts.Skipped: 0 }, $"{job}");
    }

    public void Undelete(string bucket, string to = "")
        => Restore(new RewindPoint { BucketId = State(bucket).BucketId }, to, RestoreMode.Undelete);
}
