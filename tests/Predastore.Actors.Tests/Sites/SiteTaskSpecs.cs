using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>The buckets are too large for one command, so each change of a role takes several.</summary>
public sealed class SiteTaskSpecs : SitePairSpecs
{
    private const int Buckets = 60;
    private const string Last = "bucket-59";

    public SiteTaskSpecs()
    {
        _pair.Upgrade(FeatureLevels.Max);
        for (int number = 0; number < Buckets; number++)
        {
            var rules = new UpdateBucket { Name = East.Make($"bucket-{number:00}").Name };
            rules.PutDocuments["lifecycle"] = ByteString.CopyFrom(new byte[100 << 10]);
            East.Bench.Execute(new Command { UpdateBucket = rules });
        }
    }

    [Fact]
    public async Task Join_switchover_and_leave_should_need_no_large_command()
    {
        East.Put(Last, "before", "1");
        await _pair.JoinAsync();
        await East.Control.SwitchAsync(new(), default);
        await _pair.RunAsync();
        West.Put(Last, "after", "2");
        await _pair.RunAsync();

        Assert.Equal((SiteRole.SiteStandby, "1", "2"), (East.Role, West.Text(Last, "before"), East.Text(Last, "after")));
        Assert.All(Names(), name => Assert.Equal((0, 1), (East.Bucket(name)!.Links.Count, West.Bucket(name)!.Links.Count)));
        await West.Control.LeaveAsync(default);
        Assert.All(Names(), name => Assert.Empty(West.Bucket(name)!.Links));
        Assert.Equal(ResultCode.ResultOk, West.TryPut(Last, "alone", "3").Code);

        foreach (TestSite site in (TestSite[])[East, West])
        {
            using var meter = new WorkMeter();
            Assert.DoesNotContain(meter.Replay(site.Bench.Log), one => !one.Value.IsBounded);
        }
    }

    [Fact]
    public async Task Promoted_site_should_take_no_write_until_every_bucket_has_its_stream()
    {
        await _pair.JoinAsync();
        _pair.Cut();
        West.Must(new Command { ChangeSite = new ChangeSite { Era = 1, Promote = true } });

        Assert.Empty(West.Bucket(Last)!.Links);
        Assert.Equal(ResultCode.ResultReadOnly, West.TryPut(Last, "key", "lost").Code);

        // The leader's job continues what the administrator's request has left.
        await West.RoundAsync();
        West.Put(Last, "key", "kept");
        Assert.Equal(1, West.View.Progress.Backlog);
    }

    [Fact]
    public async Task Step_should_first_finish_the_tasks_of_the_last_one()
    {
        await _pair.JoinAsync();
        West.Must(new Command { ChangeSite = new ChangeSite { Era = 1, Promote = true } });
        var leave = new Command { ChangeSite = new ChangeSite { Era = 2, Leave = true } };

        Assert.Equal(ResultCode.ResultConflict, West.Store.Run(leave).Code);
        await West.Control.LeaveAsync(default);

        Assert.Equal(SiteRole.SiteNone, West.Role);
        Assert.Empty(West.Links());
    }

    [Fact]
    public async Task Standby_should_get_no_settings_while_the_log_lacks_some()
    {
        East.Put(Last, "key", "only");
        await _pair.JoinAsync();
        var resend = new ChangeSite { Era = 1, Resend = new ResendSite { Peer = West.View.State } };
        East.Must(new Command { ChangeSite = resend });
        Assert.Equal((1, null), (East.View.Progress.Scanning, East.View.UntilMs));

        // A stream asks for the settings by itself.
        East.Put("bucket-00", "key", "new");
        await East.SendObjectsAsync();

        Assert.Equal(("only", "new"), (West.Text(Last, "key"), West.Text("bucket-00", "key")));
    }

    [Fact]
    public async Task Changed_bucket_should_wait_for_the_last_page_and_unchanged_ones_should_stay()
    {
        East.Put("bucket-01", "key", "kept");
        await _pair.JoinAsync();
        East.Must(new Command { UpdateBucket = new UpdateBucket { Name = "bucket-00", Acl = "public-read" } });
        East.Must(new Command { DeleteBucket = new DeleteBucket { Name = "bucket-02" } });
        East.Must(new Command { ChangeSite = new() { Era = 1, Resend = new ResendSite { Peer = West.View.State } } });

        _pair.Carries = request => request.Site?.Settings is not { Last: true };
        await _pair.RunAsync();
        Assert.Equal(("", Buckets), (West.Bucket("bucket-00")!.Acl, West.Buckets.Length));
        _pair.Cut(false);
        await _pair.RunAsync();

        Assert.Equal(("public-read", "kept"), (West.Bucket("bucket-00")!.Acl, West.Text("bucket-01", "key")));
        Assert.Equal(Names().Except(["bucket-02"]), West.Buckets);
    }

    [Fact]
    public async Task Log_of_a_join_should_give_the_same_rows_in_one_batch()
    {
        await _pair.JoinAsync();

        Assert.Equal((Buckets, Buckets), (East.Links().Count, West.Buckets.Length));
        East.WriteGoldenLog("site-tasks");
        West.WriteGoldenLog("site-tasks");
    }

    private static IEnumerable<string> Names() => Enumerable.Range(0, Buckets).Select(number => $"bucket-{number:00}");
}
