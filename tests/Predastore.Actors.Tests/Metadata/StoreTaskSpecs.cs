using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Rewind;
using Predastore.Actors.Tests.Sites;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A primary of level 6 has more buckets than one command may visit.</summary>
public sealed class StoreTaskSpecs : SitePairSpecs
{
    private const int Buckets = 1100;
    private const string Last = "bucket-1099";

    private SiteRow Row => East.View.Row;

    [Fact]
    public async Task Index_should_be_exact_although_rows_change_while_it_is_built()
    {
        await JoinAsync();
        SetDefault(seconds: 60);
        East.Must(new Command { RaiseLevel = new RaiseLevel { Level = Feature.RowIndex } });

        int steps = 0;
        for (; Row.Tasks.Count > 0; steps++)
        {
            // Before and behind the cursor of each table.
            foreach (int number in (int[])[steps, Buckets - 1 - steps])
                East.Must(new Command { DeleteBucket = new DeleteBucket { Name = $"bucket-{number:0000}" } });
            East.Put(East.Make($"{(steps % 2 == 0 ? "a" : "z")}-new-{steps}").Name, "key", "new");
            Assert.Equal((steps + 1, Buckets - steps - 1), (East.View.Progress.Backlog, Rewind().Buckets));
            Assert.False(Row.IsBusy);
            East.Must(Command.ResumeTasks());
        }

        using IKvView view = East.Bench.Store.View();
        var rows = new MetadataReader(view);
        Assert.Equal((true, true), (steps > 3, rows.Index.Exists));
        Assert.Equal(rows.Index.Compute().OrderBy(row => row.Key, ByteOrder.Instance), rows.Walk([KeySchema.IndexTable]));
        Assert.Equal((Buckets - steps, 2 * steps), (Rewind().Buckets, Rewind().DeletedBuckets));
        East.WriteGoldenLog("store-tasks");
    }

    [Fact]
    public async Task Default_should_reach_every_bucket_before_the_next_one_is_accepted()
    {
        await UpgradeAsync();
        SetDefault(seconds: 3600, isLocked: true);
        East.Must(new Command { DeleteBucket = new DeleteBucket { Name = "bucket-0000" } });
        var off = new Command { ChangeRewind = new() { Set = new() { Setting = new() } } };

        MustWait(off.Clone());
        Finish();
        East.Must(off);
        Finish();

        RewindTotals totals = Rewind();
        Assert.Equal((Buckets - 1, 1, Buckets), (totals.Buckets, totals.DeletedBuckets, totals.Pending.Count));
    }

    [Fact]
    public async Task Override_of_the_default_should_not_end_the_lock_of_a_bucket_that_inherits_later()
    {
        await UpgradeAsync();
        ulong id = East.Bucket(Last)!.Id;
        SetDefault(seconds: 3600, isLocked: true, bucket: id);
        East.Must(new Command { ChangeRewind = new() { Set = new() { Setting = new(), OverrideLock = true } } });

        MustWait(new() { ChangeRewind = new() { Set = new() { BucketId = id } } });
        Finish();

        Assert.Equal(1, Rewind().Buckets);
    }

    [Fact]
    public async Task Totals_should_find_the_shortest_window_without_reading_all_buckets()
    {
        await UpgradeAsync();
        SetDefault(seconds: 3600);
        Finish();
        SetDefault(seconds: 60, bucket: East.Bucket("bucket-0500")!.Id);
        using var meter = new WorkMeter();
        meter.Replay(East.Bench.Log);

        RewindTotals totals = Rewind();

        Assert.Equal((Buckets, 60, "bucket-0500"), (totals.Buckets, totals.ShortestSeconds, totals.ShortestBucket));
        Assert.InRange(meter.Ask(new RewindTotals(East.Bench.NowMs).Next!).Rows, 1, 50);
    }

    [Fact]
    public async Task Summary_should_have_the_totals_of_all_streams_and_list_only_the_busy_one()
    {
        await UpgradeAsync();
        East.Put("bucket-0007", "key", "sent");
        await _pair.RunAsync(1);
        East.Put(Last, "key", "waits");

        ReplicationPage summary = East.Bench.Ask(new Query { ListLinks = new ListLinks { Summary = true } }).Links;

        StreamTotals totals = Assert.Single(summary.SiteTotals).Value;
        Assert.Equal(Streams(new ListLinks()).Aggregate(new StreamTotals(), (sum, stream) => sum.Add(stream)), totals);
        Assert.Equal((Buckets, 1, 4), (totals[StreamSum.Streams], totals[StreamSum.Sent], totals[StreamSum.SentBytes]));
        Assert.Equal(Last, Assert.Single(summary.Links).Bucket);
    }

    [Fact]
    public async Task No_stream_should_send_or_be_resumed_while_a_rollback_pauses_them()
    {
        await UpgradeAsync();
        ulong last = East.Bucket(Last)!.Links[0].Id;
        East.Put(Last, "key", "sent by the forgotten history");
        East.Must(new Command { MarkRollback = new() { IfOrigin = East.Bench.Counters().Origin, Origin = 77, Reason = "old" } });

        Assert.Contains(Streams(new ListLinks { Bucket = Last }), stream => !stream.Paused);
        Assert.True(East.Bench.Ask(new Query { ListBacklog = new ListBacklog { Link = last } }).Links.Links[0].Paused);
        MustWait(new() { ChangeLink = new() { Link = last, Paused = false } });
        East.Must(new Command { DeleteVersions = new() { Bucket = Last, Items = { new DeleteItem { Key = "key" } } } });
        Finish();

        Assert.Equal((Buckets, 1), (Streams(new ListLinks()).Count(stream => stream.Paused), East.View.Progress.Backlog));
    }

    private async Task JoinAsync()
    {
        _pair.Upgrade(6);
        await _pair.JoinAsync();
        for (int number = 0; number < Buckets; number++)
            East.Make($"bucket-{number:0000}");
    }

    private async Task UpgradeAsync()
    {
        await JoinAsync();
        East.Must(new Command { RaiseLevel = new RaiseLevel { Level = Feature.StoreTasks } });
        Finish();
    }

    private void MustWait(Command command) => Assert.Equal(ResultCode.ResultConflict, East.Store.Run(command).Code);

    private void Finish()
    {
        Assert.NotEmpty(Row.Tasks);
        while (Row.Tasks.Count > 0)
            East.Must(Command.ResumeTasks());
    }

    private void SetDefault(uint seconds, bool isLocked = false, ulong bucket = 0) => East.Must(new Command
    {
        ChangeRewind = new() { Set = new() { BucketId = bucket, Setting = new() { KeepSeconds = seconds, Locked = isLocked } } },
    });

    private RewindTotals Rewind()
    {
        var totals = new RewindTotals(East.Bench.NowMs);
        while (totals.Next is { } query)
            totals.Add(East.Bench.Ask(query).Rewind);
        return totals;
    }

    private IEnumerable<ReplicationStreamRow> Streams(ListLinks list)
        => new Query { ListLinks = list }.Pages(query => East.Bench.Ask(query)).SelectMany(page => page!.Links.Links);
}
