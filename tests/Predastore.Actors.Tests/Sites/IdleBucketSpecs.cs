using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>A primary has many buckets, and only one of them changes.</summary>
public sealed class IdleBucketSpecs : SitePairSpecs
{
    private const int Buckets = 450;
    private const string Last = "bucket-449";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Poll_and_progress_should_find_the_write_without_reading_idle_streams(bool isWrittenBeforeTheUpgrade)
    {
        await JoinAsync(level: isWrittenBeforeTheUpgrade ? 6 : FeatureLevels.Max);
        East.Put(Last, "key", "new");
        if (isWrittenBeforeTheUpgrade)
            East.Must(new Command { RaiseLevel = new RaiseLevel { Level = Feature.RowIndex } });

        List<ReplicationStreamRow> polled = await new StreamPoll(East.Store).NextAsync(default);

        Assert.Equal((Last, 101), (polled.Single(stream => stream.Backlog > 0).Bucket, polled.Count));
        Assert.Equal(1, East.View.Progress.Backlog);
        using var meter = new WorkMeter();
        meter.Replay(East.Bench.Log);
        Assert.InRange(meter.Ask(new Query { GetSite = new GetSite { Progress = true } }).Rows, 1, 50);
        await _pair.RunAsync(1);
        Assert.Empty(East.Bench.Ask(new Query { ListLinks = new ListLinks { Busy = true } }).Links.Links);
    }

    [Fact]
    public async Task Polls_should_reach_every_stream_in_turn()
    {
        await JoinAsync(FeatureLevels.Max);
        (StreamPoll poll, List<string> seen) = (new(East.Store), []);

        do
            seen.AddRange((await poll.NextAsync(default)).Select(stream => stream.Bucket));
        while (!poll.HasSeenAll);

        Assert.Equal(East.Buckets, seen.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Lane_should_replace_a_worker_at_once_unless_it_has_failed()
    {
        List<(ReplicationSchedule Schedule, TaskCompletionSource End)> started = [];
        var lane = new WorkerLane(StreamNeed.Upkeep, (_, schedule) =>
        {
            started.Add((schedule, new()));
            return started[^1].End.Task;
        });
        lane.Serve(Enumerable.Range(0, 100).Select(_ => (new ReplicationStreamRow(), new ReplicationSchedule(_pair.Time))));
        Assert.Equal((16, true), (started.Count, started[0].Schedule.OthersAreWaiting));

        started[0].Schedule.BackOffBriefly();
        started.Take(3).ToList().ForEach(worker => worker.End.SetResult());
        lane.Refill();

        Assert.Equal(18, started.Count);
        await lane.ResetAsync();
        Assert.Equal(15, lane.Started.Count);
    }

    private async Task JoinAsync(uint level)
    {
        _pair.Upgrade(level);
        await _pair.JoinAsync();
        for (int number = 0; number < Buckets; number++)
            East.Make($"bucket-{number:000}");
        await _pair.RunAsync(1);
    }
}
