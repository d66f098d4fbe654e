using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Sites;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Records that no release has written, on each route by which they can arrive.</summary>
public sealed class VersionRulesSpecs : SitePairSpecs
{
    private static readonly Position FarAhead = new() { Index = (3UL << 62) - (1UL << 40), Place = 7 };

    private static readonly Dictionary<string, Action<VersionRow>> Forgeries = new()
    {
        ["future position"] = row => row.Position = FarAhead,
        ["last band"] = row => row.Position = new() { Index = 15UL << 60 },
        ["future tags"] = row => row.Stamps = new() { Tags = FarAhead },
        ["no position"] = row => row.Position = new(),
        ["late time"] = row => row.ModifiedMs = long.MaxValue,
        ["early time"] = row => row.ModifiedMs = long.MinValue,
        ["retention"] = row => row.Retention = new() { Mode = LockMode.LockCompliance, UntilMs = long.MaxValue },
        ["own retention"] = row => row.Local = new() { Retention = new() { UntilMs = long.MaxValue } },
        ["checksum"] = row => row.Checksum = new() { Algorithm = (ChecksumAlgorithm)(-1) },
        ["etag"] = row => row.Etag = "a\r\nb",
        ["id"] = row => row.ForeignId = "a\nb",
        ["null with an id"] = row => (row.IsNull, row.ForeignId) = (true, "other"),
    };

    public static TheoryData<string> Names => [.. Forgeries.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Gateway_should_refuse_a_forged_restore_below_level_6(string name)
    {
        East.Make("b", isLocked: true);
        RestoreResponse refused = await RestoreAsync(Marker(Forgeries[name]));

        Assert.Equal(RestoreOutcome.Failed, refused.Outcome);
        Assert.StartsWith("it has", refused.Message, StringComparison.Ordinal);
        Assert.Equal(RestoreOutcome.Merged, (await RestoreAsync(Marker())).Outcome);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void State_machine_should_refuse_a_forged_restore_only_from_level_6(string name)
    {
        East.Make("b", isLocked: true);
        _pair.Upgrade(Feature.VersionRules);
        Assert.Equal(ResultCode.ResultInvalidArgument, Merge(East, "b", Marker(Forgeries[name])));
        Assert.Equal(ResultCode.ResultOk, Merge(East, "b", Marker()));

        using var older = new SitePair();
        older.Upgrade(Feature.VersionRules - 1);
        older.East.Make("b", isLocked: true);
        Assert.Equal(ResultCode.ResultOk, Merge(older.East, "b", Marker(Forgeries[name])));
    }

    [Theory]
    [InlineData("checksum")]
    [InlineData("etag")]
    [InlineData("id")]
    public async Task Standby_should_refuse_a_forged_replica_below_level_6(string name)
    {
        East.Make("b", isLocked: true);
        await _pair.JoinAsync();
        Merge(East, "b", Marker(Forgeries[name]));
        East.Put("b", "other", "text");
        await _pair.RunAsync();

        Assert.Equal((1ul, "text"), (_pair.West.Bench.Counters().Versions, _pair.West.Text("b", "other")));
    }

    [Fact]
    public async Task Backup_from_a_clock_that_was_ahead_should_still_restore()
    {
        East.Make("b", isLocked: true);
        Merge(East, "b", Marker(row => (row.Key, row.Position) = ("first", FarAhead)));
        _pair.Upgrade(Feature.VersionRules);

        Assert.Equal(RestoreOutcome.Merged, (await RestoreAsync(Marker(row => row.Position = FarAhead))).Outcome);
    }

    [Fact]
    public void Version_should_not_take_the_id_of_another()
    {
        _pair.Upgrade(Feature.VersionRules);
        string id = East.Put(East.Make("b", isLocked: true).Name, "k", "text");

        Assert.Equal(ResultCode.ResultTaken, Merge(East, "b", Marker(row => row.ForeignId = id)));
        Assert.Equal("text", East.Text("b", "k", id));
    }

    [Fact]
    public void Upload_should_not_inherit_an_impossible_time()
    {
        East.Make("b", isLocked: true);
        Merge(East, "b", Marker(Forgeries["late time"]));
        _pair.Upgrade(Feature.VersionRules);

        Assert.Equal(_pair.NowMs, East.TryPut("b", "k", "text").Version.ModifiedMs);
    }

    private static ResultCode Merge(TestSite site, string bucket, VersionRow row)
        => site.Store.Run(new Command { PutVersion = new PutVersion { Bucket = bucket, Version = row, Merge = true } }).Code;

    private static VersionRow Marker(Action<VersionRow>? change = null)
    {
        var row = new VersionRow { Key = "k", DeleteMarker = true, Position = new() { Index = 5 }, ModifiedMs = 1 };
        change?.Invoke(row);
        return row;
    }

    private Task<RestoreResponse> RestoreAsync(VersionRow row)
    {
        var head = new RestoreHead { ClusterId = East.View.Id, Bucket = new(), Version = row, Target = "b" };
        return new RestoreSessions(East.Store, East.Masters, _pair.Time)
            .BeginAsync(Guid.NewGuid(), RestoreStream.Frame(head), default).WaitAsync(WaitLimit.Seconds(30));
    }
}
