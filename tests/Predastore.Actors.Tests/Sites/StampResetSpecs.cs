using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>A primary whose hybrid clock was pushed into the future below feature level 6.</summary>
public sealed class StampResetSpecs : SitePairSpecs
{
    private const ulong BandEnd = 3UL << 62;

    [Theory]
    [InlineData(BandEnd - 1)]
    [InlineData(BandEnd - (1UL << 40))]
    public async Task Reset_at_both_sites_should_bring_all_uploads_to_the_standby_in_their_order(ulong forged)
    {
        await PushAheadAsync(forged);
        Assert.Equal("before", West.Text("b", "k"));

        Reset(East);
        East.Put("b", "k", "after");
        await _pair.RunAsync();
        Assert.Equal("before", West.Text("b", "k"));

        Reset(West);
        Reset(West);
        East.Put(East.Make("later").Name, "k", "text");
        await _pair.RunAsync();
        await East.SendObjectsAsync(failing: true);
        _pair.AssertEqual();
        Assert.Equal(("after", "text"), (West.Text("b", "k"), West.Text("later", "k")));
        Assert.InRange(StampClock.LastMs(West.Bench.Counters()), _pair.NowMs - 60_000, _pair.NowMs);

        await West.Control.PromoteAsync(default);
        West.Put("b", "k", "promoted");
        Assert.Equal("promoted", West.Text("b", "k"));
        East.WriteGoldenLog("stamp-reset");
        West.WriteGoldenLog("stamp-reset");
    }

    [Fact]
    public async Task Version_from_the_future_should_not_hide_a_write_since_the_failover()
    {
        await PushAheadAsync(BandEnd - (1UL << 40));
        await West.Control.PromoteAsync(default);
        West.Put("b", "k", "promoted");
        Reset(East);
        Reset(West);

        Assert.Equal(SiteNoteKind.SiteNoteLostAndFound, (await _pair.RejoinAsync()).Single(note => note.Key == "k").Kind);
        _pair.AssertEqual();
        Assert.Equal(("promoted", "ahead"), (West.Text("b", "k"), West.Text(West.Buckets[^1], "k")));
    }

    [Fact]
    public async Task Clock_that_was_reset_should_still_refuse_the_future()
    {
        await PushAheadAsync(BandEnd - 1);
        Reset(East);

        Assert.Equal(ResultCode.ResultInvalidArgument, Forge(15UL << 60));
    }

    [Theory]
    [InlineData(ulong.MaxValue, false)]
    [InlineData(15UL << 60, true)]
    public async Task Forged_version_should_yield_to_a_bypass_of_its_compliance_lock(ulong forged, bool resets)
    {
        East.Make("b", isLocked: true);
        await _pair.JoinAsync();
        var locked = new Retention { Mode = LockMode.LockCompliance, UntilMs = VersionRules.TimeMaxMs };
        var row = new VersionRow { Key = "k", Position = new() { Index = forged }, Retention = locked };
        East.Must(new Command { PutVersion = new() { Bucket = "b", Version = row.Clone(), Merge = true } });
        await _pair.RunAsync();
        Assert.Equal(ResultCode.ResultObjectLocked, Delete(VersionId.Format(row), bypass: true));
        _pair.Upgrade(Feature.ForgedVersions);
        foreach (TestSite site in resets ? [East, West] : (TestSite[])[])
            Reset(site);
        string genuine = East.Put("b", "k", "later", upload => upload.Retention = locked);
        await _pair.RunAsync();
        Assert.Null(East.Text("b", "k"));

        Assert.Equal(ResultCode.ResultObjectLocked, Delete(genuine, bypass: true));
        Assert.Equal(ResultCode.ResultObjectLocked, Delete(VersionId.Format(row), bypass: false));
        Assert.Equal(ResultCode.ResultOk, Delete(VersionId.Format(row), bypass: true));
        await _pair.RunAsync();
        await East.SendObjectsAsync(failing: true);

        Assert.Equal(("later", "later", 0L), (East.Text("b", "k"), West.Text("b", "k"), East.Links().Single().Backlog));
        East.WriteGoldenLog("forged-version");

        ResultCode Delete(string id, bool bypass) => East.Must(new Command
        {
            DeleteVersions = new()
            {
                Bucket = "b",
                BypassGovernance = bypass,
                Items = { new DeleteItem { Key = "k", VersionId = id } },
            },
        }).Deletes.Single().Code;
    }

    private static void Reset(TestSite site) => site.Must(new Command { RecordClock = new() { ResetStamps = true } });

    private ResultCode Forge(ulong index)
    {
        var row = new VersionRow { Key = "forged", DeleteMarker = true, Position = new() { Index = index, Place = 7 } };
        return East.Store.Run(new Command { PutVersion = new PutVersion { Bucket = "b", Version = row, Merge = true } }).Code;
    }

    private async Task PushAheadAsync(ulong forged)
    {
        East.Put(East.Make("b", isLocked: true).Name, "k", "before");
        await _pair.JoinAsync();
        Assert.Equal(ResultCode.ResultOk, Forge(forged));
        East.Put("b", "k", "ahead");
        _pair.Upgrade(Feature.StampReset);
        await _pair.RunAsync();
    }
}
