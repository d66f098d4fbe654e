using Predastore.Actors.Metadata;
using static Predastore.Actors.Tests.Metadata.StreamBench;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The backlog of a stream.</summary>
public sealed class BacklogSpecs
{
    [Theory]
    [InlineData("", "ab cd ef")]
    [InlineData("abc", "de f")]
    [InlineData("be", "ac df")]
    [InlineData("ef", "ab cd")]
    [InlineData("abcdef", "")]
    public void Entries_in_flight_should_be_left_out_and_not_count_for_the_page(string inFlight, string expectedPages)
    {
        using var links = new StreamBench();
        foreach (char key in "abcdef")
            Put(links.Source, $"{key}");
        var list = new ListBacklog { Link = links.Link.Id, Limit = 2 };
        list.InFlight.AddRange(
            from row in links.Take().Rows
            where inFlight.Contains(row.Backlog.Key, StringComparison.Ordinal)
            select row.Backlog.Last);

        List<string> pages = [];
        for (bool hasMore = true; hasMore;)
        {
            QueryResult page = links.Source.Ask(new Query { ListBacklog = list });
            pages.Add(string.Concat(page.Links.Versions.Select(row => row.Backlog.Key)));
            (hasMore, list.After) = (page.Truncated, page.NextCursor);
        }

        Assert.Equal(expectedPages, string.Join(' ', pages));
    }

    [Fact]
    public void Overwrites_should_be_one_row_that_keeps_the_time_of_the_first()
    {
        using var links = new StreamBench(Versioning.Off);
        for (int write = 0; write < 50; write++, links.Source.NowMs++)
            Put(links.Source, $"k{write % 2}");

        Assert.Equal(
            (2, 2, Bench.Start), (links.Link.Backlog, links.Link.BacklogBytes, links.Link.CompleteUntilMs(links.Source.NowMs)));
        links.Send();
        Assert.Equal((0, links.Source.NowMs), (links.Link.Backlog, links.Link.CompleteUntilMs(links.Source.NowMs)));
        Assert.Equal(links.Source.Get("b", "k1").Version.Position, links.Target.Get("b", "k1").Version.Position);
    }

    [Fact]
    public void Version_should_leave_a_tombstone_only_if_it_may_have_been_sent()
    {
        using var links = new StreamBench();
        string taken = Put(links.Source, "taken");
        links.Take();
        links.Source.Delete("b", "brief", Put(links.Source, "brief"));
        links.Source.Delete("b", "taken", taken);

        Assert.Equal([("taken", false, taken)], links.Take()
            .Rows.Select(row => (row.Backlog.Key, row.Backlog.Live, VersionId.Format(row.Backlog.Removed))));
    }

    [Fact]
    public void Row_that_changes_on_its_way_should_stay_in_the_backlog_since_the_read()
    {
        using var links = new StreamBench();
        string id = Put(links.Source, "k");
        links.Source.NowMs += 10;
        Read read = links.Take();
        links.Source.NowMs += 10;
        Update(links.Source, "k", id, new UpdateVersion { SetTags = true, Tags = { new Pair { Name = "a" } } });
        links.Acknowledge(read, links.Offer(read));

        Assert.Equal(Bench.Start + 10, links.Link.CompleteUntilMs(links.Source.NowMs));
        Assert.Equal(ReplicationStatus.ReplicationPending, links.Source.Get("b", "k").Replication);
        links.Send();
        Assert.Single(links.Target.Get("b", "k").Version.Tags);
        Assert.Equal(
            (ReplicationStatus.ReplicationCompleted, ReplicationStatus.ReplicationReplica),
            (links.Source.Get("b", "k").Replication, links.Target.Get("b", "k").Replication));
    }

    [Fact]
    public void Failed_row_should_hold_the_time_back_but_no_other_row()
    {
        using var links = new StreamBench();
        links.Target.Execute(new Command { UpdateBucket = new UpdateBucket { Name = "b", Quota = new Quota { Objects = 1 } } });
        Put(links.Source, "fits");
        links.Source.NowMs++;
        Put(links.Source, "over");
        links.Source.NowMs += 100;

        Assert.Equal(
            [ReplicationFaultKind.None, ReplicationFaultKind.Quota],
            links.Send().Select(one => one.Error?.Fault ?? ReplicationFaultKind.None));
        Assert.Equal((1, Bench.Start + 1), (links.Link.Failing, links.Link.CompleteUntilMs(links.Source.NowMs)));
        Assert.Equal(ReplicationStatus.ReplicationFailed, links.Source.Get("b", "over").Replication);
        Assert.Empty(links.Take().Rows);
        links.Target.Execute(new Command { UpdateBucket = new UpdateBucket { Name = "b", Quota = new Quota() } });
        links.Send(failing: true);
        Assert.Equal((0, 0), (links.Link.Backlog, links.Link.Failing));
    }

    [Fact]
    public void Existing_versions_should_go_only_if_the_rule_asks_and_give_no_time_before()
    {
        using var links = new StreamBench(rule: new ReplicationFilter { Prefix = "new/" });
        Put(links.Source, "old/1");
        Put(links.Source, "old/2");
        links.Source.NowMs += 5;
        links.SetRules(new ReplicationFilter { Prefix = "old/" });
        links.Change(new ChangeLink { ScanLimit = 10 });
        Assert.Equal((0, ReplicationStatus.ReplicationNone), (links.Link.Backlog, links.Source.Get("b", "old/1").Replication));

        links.SetRules(new ReplicationFilter { Prefix = "old/", Existing = true });
        links.Change(new ChangeLink { ScanLimit = 1 });
        Assert.Equal((1, null), (links.Link.Backlog, links.Link.CompleteUntilMs(links.Source.NowMs)));
        Assert.Equal(ReplicationStatus.ReplicationPending, links.Source.Get("b", "old/2").Replication);
        links.Change(new ChangeLink { ScanLimit = 10 });
        Assert.Equal((2, Bench.Start), (links.Link.Backlog, links.Link.CompleteUntilMs(links.Source.NowMs)));
    }

    [Fact]
    public void Tag_that_is_added_later_should_count()
    {
        var tag = new Pair { Name = "copy", Value = "yes" };
        using var links = new StreamBench(rule: new ReplicationFilter { Tags = { tag }, Markers = true });
        string id = Put(links.Source, "k");
        links.Source.Delete("b", "k");
        Assert.Equal(0, links.Link.Backlog);

        Update(links.Source, "k", id, new UpdateVersion { SetTags = true, Tags = { tag } });
        Assert.Equal(1, links.Link.Backlog);
    }

    [Fact]
    public void Lifecycle_should_wait_for_a_pending_version_and_keep_its_work_local()
    {
        using var links = new StreamBench();
        string id = Put(links.Source, "k");
        Assert.Equal(ResultCode.ResultConflict, Expire(links.Source, "k", id));
        links.Send();

        Assert.Equal((ResultCode.ResultOk, ResultCode.ResultOk), (Expire(links.Source, "k"), Expire(links.Source, "k", id)));
        links.Change(new ChangeLink { Rescan = true, ScanLimit = 10 });
        Assert.Equal(0, links.Link.Backlog);
    }

    [Fact]
    public void Deletions_should_outlive_their_bucket_and_the_stream_should_leave_no_row()
    {
        using var links = new StreamBench();
        string id = Put(links.Source, "k");
        links.Send();
        links.Source.Delete("b", "k", id);
        Assert.Equal(
            ResultCode.ResultOk, links.Source.Execute(new Command { DeleteBucket = new DeleteBucket { Name = "b" } }).Code);
        Command remove = new() { RemoveRemote = new RemoveRemote { Name = "dr" } };
        Assert.Equal(ResultCode.ResultInvalidState, links.Source.Execute(remove).Code);

        links.Send();
        Assert.Equal(ResultCode.ResultNoSuchVersion, links.Target.Get("b", "k", id).Code);
        links.Change(new ChangeLink { Sweep = 10 });
        Assert.Empty(links.Source.Ask(new Query { ListLinks = new ListLinks { Ended = true } }).Links.Links);
        Assert.Equal(ResultCode.ResultOk, links.Source.Execute(remove).Code);
    }

    [Fact]
    public void Comparison_that_is_asked_for_should_start_over_and_stay_deep()
    {
        using var links = new StreamBench();
        links.Change(new ChangeLink { Check = new StreamComparison { Deep = true } });
        var range = new ComparedRange { StartedMs = links.Link.Check.StartedMs, Until = Bench.Bytes("half"), Compared = 5 };
        Assert.Equal(5, links.Change(new ChangeLink { Compared = range }).Links.Links[0].Check.Compared);

        links.Change(new ChangeLink { Check = new StreamComparison() });
        links.Change(new ChangeLink { Compared = range });
        Assert.Equal(new StreamComparison { StartedMs = range.StartedMs + 1, Deep = true }, links.Link.Check);
    }

    [Fact]
    public void Removed_stream_should_be_swept_in_steps()
    {
        using var links = new StreamBench();
        for (int key = 0; key < 5; key++)
            Put(links.Source, $"k{key}");
        links.SetRules();
        ulong id = links.Link.Id;
        int steps = 0;
        while (links.Source.Execute(new Command { ChangeLink = new ChangeLink { Link = id, Sweep = 3 } })
            .Code == ResultCode.ResultOk)
            steps++;

        using Shards.Disk.IKvView view = links.Source.Store.View();
        using Shards.Disk.IKvCursor cursor = view.Cursor();
        cursor.Seek([0x90]);
        Assert.Equal((4, false), (steps, cursor.Valid));
    }

    [Theory]
    [InlineData("dr", "other")]
    [InlineData("unknown", "b")]
    public void Destination_that_nobody_has_allowed_should_be_refused(string remote, string target)
    {
        using var links = new StreamBench();
        var wanted = new BucketLinks { Items = { new BucketLink { Remote = remote, Target = target } } };

        CommandResult result = links.Source.Execute(
            new Command { UpdateBucket = new UpdateBucket { Name = "b", Links = wanted } });

        Assert.Equal((ResultCode.ResultInvalidArgument, ReplicationStreamState.Active), (result.Code, links.Link.State));
    }
}
