using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Sites;

public sealed class SiteSwitchoverSpecs : SitePairSpecs, IAsyncLifetime
{
    public Task InitializeAsync()
    {
        East.Make("b");
        return _pair.JoinAsync();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Switchover_should_wait_for_the_last_object_and_then_replicate_in_reverse()
    {
        East.Put("b", "k", "last");
        await East.Control.SwitchAsync(new SwitchoverOptions(), default);
        await _pair.RunAsync(withObjects: false);
        Assert.Equal((SiteRole.SiteDraining, ResultCode.ResultReadOnly), (East.Role, East.TryPut("b", "k", "late").Code));

        await _pair.RunAsync();
        Assert.Equal((SiteRole.SiteStandby, SiteRole.SitePrimary, 2UL), (East.Role, West.Role, West.View.Row.Era));
        Assert.Equal("last", West.Text("b", "k"));

        West.Put(West.Make("new").Name, "k", "west");
        West.Delete("b", "k");
        await West.Control.SwitchAsync(new SwitchoverOptions(), default);
        await _pair.RunAsync();
        Assert.Equal((SiteRole.SitePrimary, 3UL, "west"), (East.Role, East.View.Row.Era, East.Text("new", "k")));
        _pair.AssertEqual();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Switchover_should_continue_when_its_last_request_or_response_was_lost(bool losesCall)
    {
        _pair.Carries = request => !losesCall || request.Site is not { HandOver: true };
        _pair.Answers = request => request.Site is not { HandOver: true };
        await East.Control.SwitchAsync(new SwitchoverOptions(), default);
        await East.RoundAsync();
        await East.RoundAsync();
        Assert.Equal((SiteRole.SiteHandingOver, losesCall), (East.Role, West.Role == SiteRole.SiteStandby));

        (_pair.Carries, _pair.Answers) = (_ => true, _ => true);
        await East.Control.SwitchAsync(new SwitchoverOptions(), default);
        await _pair.RunAsync();
        Assert.Equal((SiteRole.SiteStandby, SiteRole.SitePrimary), (East.Role, West.Role));
    }

    [Fact]
    public async Task Switchover_should_be_aborted_when_the_standby_goes_offline()
    {
        await East.Control.SwitchAsync(new SwitchoverOptions(Seconds: 3), default);
        _pair.Cut();
        await _pair.RunAsync();

        Assert.Equal(ResultCode.ResultOk, East.TryPut("b", "k", "text").Code);
        Assert.Contains("No answer", East.View.Row.GivenUp, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Switchover_should_be_aborted_in_time_when_the_standby_stalls()
    {
        East.Make("unsent");
        await East.Control.SwitchAsync(new SwitchoverOptions(Seconds: 3), default);
        _pair.Stall = new TaskCompletionSource().Task;
        Task round = East.RoundAsync();
        _pair.Time.Advance(TimeSpan.FromSeconds(3));
        await round.WaitAsync(WaitLimit.Seconds(10));
        await East.RoundAsync();

        Assert.Equal(ResultCode.ResultOk, East.TryPut("b", "k", "text").Code);
        Assert.Contains("did not respond", East.View.Row.GivenUp, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Switchover_should_count_open_uploads_first()
    {
        East.Must(new Command { CreateUpload = new() { Bucket = "b", Upload = new UploadRow { Key = "k" } } });

        SiteException error =
            await Assert.ThrowsAsync<SiteException>(() => East.Control.SwitchAsync(new SwitchoverOptions(), default));

        Assert.StartsWith("Open multipart uploads: 1.", error.Message, StringComparison.Ordinal);
        Assert.Equal(SiteRole.SitePrimary, East.Role);
    }

    [Fact]
    public async Task Rules_of_a_bucket_should_run_at_the_new_primary_once_it_has_their_remote()
    {
        var third = new RemoteRow
        {
            Name = "third",
            KeyId = "LINK-THIRD000000000000001",
            Allows = { new RemoteAllowance { Account = "me", Pattern = "*" } },
        };
        East.Must(new Command { PutRemote = third });
        var link = new BucketLink { Remote = "third", Target = "copy", Rules = { new ReplicationFilter() } };
        East.Must(new Command { UpdateBucket = new() { Name = "b", Links = new BucketLinks { Items = { link } } } });
        await _pair.RunAsync();

        SiteException error =
            await Assert.ThrowsAsync<SiteException>(() => East.Control.SwitchAsync(new SwitchoverOptions(), default));
        Assert.Contains("third/copy", error.Message, StringComparison.Ordinal);
        await East.Control.SwitchAsync(new SwitchoverOptions(Force: true), default);
        await _pair.RunAsync();
        Assert.Empty(East.Links());
        Assert.Single(West.View.Warnings);

        West.Must(new Command { PutRemote = third });
        Assert.Contains(West.Links(), one => one is { Remote: "third", Scanning: true, Paused: false });
        Assert.Empty(West.View.Warnings);
    }

    [Fact]
    public async Task Starting_primary_should_learn_of_a_promotion_before_it_takes_writes()
    {
        _pair.Cut();
        await West.Control.PromoteAsync(default);
        var start = new SiteStartupCheck(East.Parts);
        Task asking = start.EnsureDoneAsync(default);
        Assert.False(start.IsDone);

        _pair.Cut(false);
        await _pair.Time.UntilAsync(asking, TimeSpan.FromMilliseconds(100));
        Assert.Equal((SiteRole.SiteFormer, ResultCode.ResultReadOnly), (East.Role, East.TryPut("b", "k", "text").Code));
    }

    [Fact]
    public async Task Starting_primary_should_not_wait_forever()
    {
        _pair.Cut();
        long beganMs = _pair.NowMs;

        await _pair.Time.UntilAsync(new SiteStartupCheck(East.Parts).EnsureDoneAsync(default), TimeSpan.FromSeconds(5));

        Assert.True(_pair.NowMs - beganMs >= SiteStartupCheck.Timeout.TotalMilliseconds);
    }

    [Fact]
    public async Task Leave_should_need_no_peer_and_let_nothing_cross_afterwards()
    {
        _pair.Cut();
        await West.Control.LeaveAsync(default);
        West.Put("b", "k", "west");
        _pair.Cut(false);
        East.Put("b", "k", "east");
        East.Make("other");
        await _pair.RunAsync();

        Assert.Equal(("west", 1), (West.Text("b", "k"), West.Buckets.Length));
        Assert.Contains("site leave", East.View.Row.Problem, StringComparison.Ordinal);
        await East.Control.LeaveAsync(default);
        Assert.Empty(East.Links());
    }

    [Fact]
    public async Task Session_key_of_a_pair_should_end_with_the_pair_from_level_6_on()
    {
        _pair.Upgrade(Feature.PairSessionsEnd - 1);
        await West.Control.LeaveAsync(default);
        Assert.True(HasSessionKey(West));

        foreach (TestSite site in (TestSite[])[East, West])
            site.Must(new Command { RaiseLevel = new() { Level = Feature.PairSessionsEnd } });
        Assert.Equal((true, false), (HasSessionKey(East), HasSessionKey(West)));
        await East.Control.LeaveAsync(default);
        Assert.False(HasSessionKey(East));
        East.WriteGoldenLog("pair-sessions-end");
        West.WriteGoldenLog("pair-sessions-end");

        static bool HasSessionKey(TestSite site)
            => !site.Bench.Ask(new Query { GetSite = new() { SessionKey = true } }).Site.SessionKey.IsEmpty;
    }
}
