using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;

namespace Predastore.Actors.Tests.Sites;

/// <summary>Sites that were restored, rolled back or cloned.</summary>
public sealed class SiteRollbackSpecs : SitePairSpecs
{
    [Theory]
    [InlineData(4, 4, 0)]
    [InlineData(4, 4, 200)]
    [InlineData(4, 3, 0)]
    [InlineData(3, 4, 0)]
    [InlineData(3, 3, 0)]
    public async Task Rolled_back_primary_should_stop_and_a_rejoin_should_keep_the_writes_of_both(int east, int west, int changes)
    {
        await JoinAsync(east, west);
        TestSite snapshot = _pair.Suspend(East);
        East.Put(East.Make("new", isLocked: true).Name, "k", "held", row => row.LegalHold = true);
        await _pair.RunAsync();
        ulong index = East.Bench.Index;

        _pair.Use(snapshot);
        East.Put("data", "later", "text");
        for (int change = 0; change < changes; change++)
            East.SetKey("AKIA1", $"secret {change}");
        Assert.Equal(changes > 0, East.Bench.Index > index);
        await _pair.RunAsync();

        Assert.Equal(("held", true, null), (West.Text("new", "k"), East.View.IsRestored, East.View.UntilMs));
        AssertWarns(East, "site failover");
        if ((east, west) == (4, 4))
            AssertWarns(West, "rolled-back or cloned copy of the primary");

        await West.Control.PromoteAsync(default);
        await _pair.RejoinAsync();
        await SwitchAsync(West);
        Assert.Equal(("held", "text"), (East.Text("new", "k"), East.Text("data", "later")));
        Assert.Empty(East.View.Warnings.Concat(West.View.Warnings));
    }

    [Fact]
    public async Task Rolled_back_primary_should_know_it_before_it_takes_writes()
    {
        await JoinAsync();
        TestSite snapshot = _pair.Copy(East);
        East.Put("data", "new", "text");
        await _pair.RunAsync();
        _pair.Use(snapshot);

        Task asked = new SiteStartupCheck(East.Parts).EnsureDoneAsync(default);
        _pair.Time.Advance(TimeSpan.FromSeconds(1));
        await asked;
        Assert.True(East.View.IsRestored);
    }

    /// <summary>With GOLDEN_LOGS=FOLDER it writes the golden logs of both sites.</summary>
    [Fact]
    public async Task Rolled_back_standby_should_have_no_recovery_point_until_it_equals_the_primary()
    {
        await JoinAsync();
        (TestSite snapshot, TestSite clone) = (_pair.Suspend(West), _pair.Copy(East));
        East.Put("data", "new", "text");
        East.Delete("data", "old");
        await _pair.RunAsync();
        long? untilMs = _pair.Use(snapshot).View.UntilMs;

        await Assert.ThrowsAsync<SiteException>(() => East.Control.SwitchAsync(new(Force: true), default));
        await _pair.RunAsync();
        Assert.Equal(("text", null, untilMs), (West.Text("data", "new"), East.View.UntilMs, West.View.UntilMs));
        await AssertRefusedAsync(East.Control.SwitchAsync(new(), default), "site rejoin");
        AssertWarns(West, "rolled back");

        await clone.RoundAsync();
        await East.Control.RejoinAsync(false, default);
        await _pair.RunAsync(8);
        await SwitchAsync(East);
        Assert.Equal((null, "old"), (West.Text("data", "old"), West.Text(West.Buckets[^1], "old")));
        East.WriteGoldenLog("rollback");
        West.WriteGoldenLog("rollback");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rollback_to_before_the_upgrade_should_be_noticed(bool ofPrimary)
    {
        await JoinAsync(3, 3);
        TestSite snapshot = _pair.Copy(ofPrimary ? East : West);
        _pair.Upgrade();
        East.Put("data", "new", "text");
        await _pair.RunAsync(12);
        _pair.Use(snapshot);
        await _pair.RunAsync();

        Assert.Equal("text", West.Text("data", "new"));
        if (ofPrimary)
            AssertWarns(East, "before its upgrade");
        else
            East.WriteGoldenLog("downgraded-standby");
    }

    [Fact]
    public async Task Standby_of_level_3_that_has_lost_settings_should_get_all_objects_again()
    {
        await JoinAsync(3, 3);
        TestSite snapshot = _pair.Copy(West);
        East.Put(East.Make("new").Name, "k", "text");
        await _pair.RunAsync();
        _pair.Use(snapshot);
        await _pair.RunAsync();

        _pair.AssertEqual();
    }

    [Fact]
    public async Task Clone_of_an_idle_primary_should_change_nothing_at_the_standby()
    {
        await JoinAsync();
        TestSite clone = _pair.Copy(East);
        await _pair.RunAsync(11);
        clone.Delete("data", "old");
        await clone.SendObjectsAsync();
        East.Put("data", "new", "text");
        await _pair.RunAsync();

        _pair.AssertEqual();
        Assert.Equal((true, _pair.NowMs), (clone.View.IsRestored, East.View.UntilMs));
        AssertWarns(East, "Shut the clone down");
        AssertWarns(West, "Shut the clone down");
    }

    [Fact]
    public async Task Promoted_clone_of_the_standby_should_not_depose_the_primary()
    {
        await JoinAsync();
        TestSite clone = _pair.Copy(West);
        await clone.Control.PromoteAsync(default);
        await clone.RoundAsync();

        Assert.Equal(SiteRole.SitePrimary, East.Role);
        AssertWarns(clone, "is a clone");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Restored_copy_should_call_nobody_until_it_is_resumed(int level)
    {
        await JoinAsync(level, level);
        var remote = new RemoteRow { Name = "far", KeyId = "LINK-FAR00000000000000001" };
        remote.Allows.Add(new RemoteAllowance { Account = "me", Pattern = "*" });
        East.Must(new Command { PutRemote = remote });
        West.Must(new Command { PutRemote = remote });
        var link = new BucketLink { Remote = "far", Target = "copy", Rules = { new ReplicationFilter() } };
        East.Must(new Command { UpdateBucket = new() { Name = "data", Links = new() { Items = { link } } } });
        await _pair.RunAsync();
        TestSite drill = Restore(_pair.Copy(West));
        int calls = 0;
        _pair.Carries = _ => ++calls > 0;

        await drill.Control.PromoteAsync(default);
        await drill.Control.RejoinAsync(false, default);
        drill.Put("data", "junk", "text");
        await drill.RoundAsync();
        await drill.SendObjectsAsync();
        Assert.True(new SiteStartupCheck(drill.Parts).EnsureDoneAsync(default).IsCompletedSuccessfully);
        Assert.Equal((0, true), (calls, (await RuleAsync()).Paused));
        AssertWarns(drill, "recovery resume");

        drill.Must(new Command { ChangeLink = new() { Link = (await RuleAsync()).Id, Paused = false } });
        Assert.False((await RuleAsync()).Paused);
        _pair.Use(drill).Must(SafetyHolds.Release(SafetyHolds.JobsName));
        await drill.RoundAsync();
        Assert.Equal(SiteRole.SiteFormer, East.Role);

        async Task<ReplicationStreamRow> RuleAsync()
            => (await ReplicationHolds.PauseAndListAsync(drill.Store, default)).Single(one => !one.Site);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rejoin_of_a_restored_primary_should_move_deleted_objects_to_lost_and_found(bool wasSent)
    {
        await JoinAsync();
        East.Put("data", "k", "deleted");
        await _pair.RunAsync(wasSent ? 1 : 0);
        TestSite backup = _pair.Copy(East);
        await _pair.RunAsync();
        East.Delete("data", "k");
        await _pair.RunAsync();
        _pair.Use(Restore(backup));
        await West.Control.PromoteAsync(default);

        Assert.Equal(SiteNoteKind.SiteNoteLostAndFound, Assert.Single(await _pair.RejoinAsync()).Kind);
        await SwitchAsync(West);
        Assert.Equal((null, "deleted"), (East.Text("data", "k"), East.Text(East.Buckets[^1], "k")));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task Promotion_of_an_outdated_standby_should_not_cost_the_last_copy(bool isRestored, bool afterSwitch)
    {
        await JoinAsync();
        TestSite old = _pair.Copy(West);
        East.Put(East.Make("new").Name, "k", "only copy");
        East.Put("data", "new", "text");
        await _pair.RunAsync();
        if (afterSwitch)
            await SwitchAsync(East);

        await _pair.Use(isRestored ? Restore(old) : old).Control.PromoteAsync(default);
        if (afterSwitch)
            West.Must(SafetyHolds.Release(SafetyHolds.JobsName));
        await _pair.RunAsync();
        await _pair.RejoinAsync();

        Assert.Equal(("text", "only copy"), (West.Text("data", "new"), West.Text(West.Buckets[^1], "k")));
    }

    [Theory]
    [InlineData(4, 4)]
    [InlineData(4, 3)]
    [InlineData(3, 4)]
    public async Task Restarts_lost_responses_and_a_month_offline_should_raise_no_alarm(int east, int west)
    {
        await JoinAsync(east, west);
        var random = new Random(1);
        _pair.Carries = _pair.Answers = _ => random.Next(5) > 0;
        for (int step = 0; step < 20; step++)
        {
            _pair.Use(_pair.Copy(step % 2 == 0 ? East : West));
            East.Put("data", $"k{step}", "text");
            East.SetKey("AKIA1", $"secret {step}");
            _pair.Time.Advance(TimeSpan.FromDays(step == 10 ? 30 : 0));
            await _pair.RunAsync(1);
        }

        _pair.Carries = _pair.Answers = _ => true;
        await _pair.RunAsync();
        await SwitchAsync(East);
        Assert.Empty(East.View.Warnings.Concat(West.View.Warnings));
    }

    [Fact]
    public async Task Rejoin_with_a_wiped_site_should_be_refused_at_once()
    {
        await JoinAsync();
        await West.Control.PromoteAsync(default);
        _pair.Carries = _ => throw new ReplicationException(ReplicationFaultKind.Denied, "It refuses the key.");

        await AssertRefusedAsync(West.Control.RejoinAsync(false, default), "site leave");
    }

    [Fact]
    public async Task Key_of_a_bucket_should_not_pause_its_target()
    {
        _pair.Upgrade();
        var key = new ReplicationKeyRow { Id = "LINK-FAR00000000000000001", Name = "far" };
        West.Must(new Command { PutLinkKey = key });
        var call = new HistoryCall { Token = new() { Origin = 9, Number = 9, TargetOrigin = West.View.Origin } };

        HistoryToken? held = (await new HistoryTarget(West.Store, key, default).HandleAsync(call)).History;
        Assert.Equal((_pair.NowMs, false), (held?.TargetBehindMs, West.View.IsOnSafetyHold));
        AssertWarns(West, "This cluster was found to be rolled back");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Target_of_a_bucket_should_pause_an_outdated_source_but_force_no_failover(bool isPrimary)
    {
        _pair.Upgrade();
        TestSite target = _pair.Copy(West);
        if (isPrimary)
            await _pair.JoinAsync();

        await SendAsync(_pair.Copy(East));
        await Assert.ThrowsAsync<ReplicationException>(() => SendAsync(East));
        Assert.Equal((false, !isPrimary), (East.View.IsRestored, East.View.IsOnSafetyHold));
        AssertWarns(target, "copy of a replication source");

        Task SendAsync(TestSite source)
            => new HistorySource(source.Store, new() { Name = "far", KeyId = "k" }, target, _pair.Time)
                .BeforeSendingAsync(source.View.ReadPosition, default);
    }

    [Fact]
    public async Task Repair_should_refuse_bytes_with_another_etag()
    {
        using var bytes = new MemoryStream([1, 2, 3]);
        using var sent = new ReplicationBody(bytes, (_, _) => Task.CompletedTask);
        using var body = new CheckedReplicationBody(sent, 3);
        using var received = new EtagCheckedStream(body, 3, new string('0', 32), CheckedReplicationBody.Damaged);

        await Assert.ThrowsAsync<ReplicationException>(() => received.CopyToAsync(Stream.Null));
    }

    // A restore runs the same code on the rows of a backup.
    private static TestSite Restore(TestSite site)
    {
        uint level = site.View.Result.Cluster.FeatureLevel;
        foreach (Command command in SafetyHolds.AfterRollback("restored", level, site.View.Origin, withDisks: true))
            site.Must(command);
        return site;
    }

    private static void AssertWarns(TestSite site, string words)
        => Assert.Contains(words, string.Join(' ', site.View.Warnings), StringComparison.Ordinal);

    private static async Task AssertRefusedAsync(Task command, string words)
        => Assert.Contains(words, (await Assert.ThrowsAsync<SiteException>(() => command)).Message, StringComparison.Ordinal);

    private async Task JoinAsync(int east = 4, int west = 4)
    {
        _pair.Upgrade(east == 4, west == 4);
        East.Put(East.Make("data").Name, "old", "old");
        await _pair.JoinAsync();
    }

    private async Task SwitchAsync(TestSite primary)
    {
        await primary.Control.SwitchAsync(new(), default);
        await _pair.RunAsync();
        Assert.Equal(SiteRole.SiteStandby, primary.Role);
        _pair.AssertEqual();
    }
}
