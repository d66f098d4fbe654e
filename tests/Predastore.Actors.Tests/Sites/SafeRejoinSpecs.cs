using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>East is the former primary. Both sites have written data/k, and only east has the bucket "new".</summary>
public sealed class SafeRejoinSpecs : SitePairSpecs
{
    private const uint Old = Feature.SafeRejoin - 1, New = Feature.SafeRejoin;

    private static readonly string[] LostWrites = ["in a new bucket", "overwritten"];

    /// <summary>With GOLDEN_LOGS=DIRECTORY it writes golden logs.</summary>
    [Theory]
    [InlineData(Old)]
    [InlineData(New)]
    public async Task Rollback_of_the_primary_should_lose_nothing_before_lost_and_found_is_replicated(uint westLevel)
    {
        await DivergeAsync(New, westLevel);
        TestSite snapshot = _pair.Copy(West);
        await _pair.RunAsync(withObjects: false);
        Assert.Equal((SiteRole.SiteStandby, null), (East.Role, East.Bucket("new")));
        if (westLevel == New)
        {
            East.WriteGoldenLog("safe-rejoin");
            West.WriteGoldenLog("safe-rejoin");
        }

        _pair.Use(snapshot);
        await _pair.RunAsync();
        Assert.True(West.View.IsRestored);
        await East.Control.PromoteAsync(default);
        await East.Control.RejoinAsync(false, default);
        await _pair.RunAsync(8);

        Assert.Empty(LostWrites.Except(LostAndFoundOf(West)));
        _pair.AssertEqual();
    }

    [Theory]
    [InlineData(Old, New)]
    [InlineData(New, Old)]
    [InlineData(New, New)]
    public async Task Sites_should_be_equal_after_a_rejoin_at_any_feature_levels(uint eastLevel, uint westLevel)
    {
        await DivergeAsync(eastLevel, westLevel);
        await _pair.RunAsync(8);

        Assert.Equal(LostWrites, LostAndFoundOf(East));
        _pair.AssertEqual();
    }

    [Fact]
    public async Task Deletion_in_lost_and_found_should_reach_the_copy_that_was_never_replicated()
    {
        await DivergeAsync();
        await East.RoundAsync();
        Assert.Equal(LostWrites, LostAndFoundOf(East));

        West.Delete(West.Buckets[1], "k");
        await _pair.RunAsync();
        Assert.Single(LostAndFoundOf(East));
        _pair.AssertEqual();
    }

    [Fact]
    public async Task Write_should_go_to_another_bucket_if_the_primary_has_created_lost_and_found_anew()
    {
        await DivergeAsync(more: () => PutWithKms("new"));
        (West.Store.Keyring, West.Store.UnknownKey) = (null, "east's");
        await East.RoundAsync();
        string first = West.Buckets[^1];
        Assert.Equal((SiteRole.SiteFormer, LostWrites[0]), (East.Role, East.Text(first, "k")));
        West.Delete(first, "k");
        West.Must(new Command { DeleteBucket = new() { Name = first } });

        West.Store.Keyring = "west's";
        await _pair.RunAsync(withObjects: false);
        Assert.NotEqual(first, Assert.Single(East.Buckets, bucket => East.Text(bucket, "kms") is not null));
        await _pair.RunAsync();
        _pair.AssertEqual();
    }

    [Theory]
    [InlineData("data", true)]
    [InlineData("new", true)]
    [InlineData("data", false)]
    [InlineData("new", false)]
    public async Task Write_with_kms_should_stay_if_the_key_of_the_primary_opens_it_at_both_sites(string bucket, bool isShared)
    {
        await DivergeAsync(more: () => PutWithKms(bucket));
        (West.Store.Keyring, East.Store.UnknownKey) = ("west's", isShared ? null : "west's");
        West.Store.UnknownKey = "east's";

        await _pair.RunAsync(withObjects: false);
        Assert.Equal(isShared ? ["west's"] : [], InnerKeys());
        await _pair.RunAsync();
        Assert.Equal(["west's"], InnerKeys());
        _pair.AssertEqual();
        if (isShared && bucket == "new")
            East.WriteGoldenLog("rejoined-kms");

        string[] InnerKeys() => [.. East.Buckets
            .Select(name => East.Bench.Get(name, "kms").Version?.InnerSeal.Key.ToStringUtf8()).OfType<string>()];
    }

    [Fact]
    public async Task Delayed_acknowledgement_should_not_remove_requeued_entries()
    {
        await DivergeAsync();
        TestSite before = _pair.Copy(East);
        await East.RoundAsync();
        Command delayed = East.Bench.Log.Select(entry => Command.Parser.ParseFrom(entry.Data.Span))
            .First(command => command.ChangeSite?.Settle is not null);

        foreach (ChangeLink step in new ChangeLink[] { new() { Rescan = true }, new() { ScanLimit = 1000 } })
        {
            before.Must(new Command { ChangeLink = new(step) { Link = delayed.ChangeSite.Settle.Link } });
            before.Store.Run(new Command { ChangeSite = delayed.ChangeSite });
            Assert.Equal((2, "overwritten"), (before.View.Progress.Backlog, before.Text("data", "k")));
        }
    }

    /// <summary>With GOLDEN_LOGS=DIRECTORY it writes a golden log.</summary>
    [Fact]
    public async Task Site_that_steps_down_should_not_claim_the_writes_of_a_standby_that_was_just_promoted()
    {
        await JoinAsync(New, Old);
        await East.Control.SwitchAsync(new(), default);
        long drainedMs = _pair.NowMs;
        _pair.Answers = request =>
        {
            if (request.Site?.Settings is null)
                return true;
            West.Must(new Command { ChangeSite = new() { Era = 1, Promote = true } });
            West.Put("data", "k", "unreplicated");
            _pair.Time.Advance(TimeSpan.FromSeconds(2));
            return true;
        };

        await East.RoundAsync();
        Assert.Equal((SiteRole.SiteHandingOver, "unreplicated"), (East.Role, West.Text("data", "k")));
        Assert.Equal(drainedMs, East.View.UntilMs);
        East.WriteGoldenLog("step-down");
    }

    [Fact]
    public async Task Lost_and_found_should_keep_compression_off()
    {
        await JoinAsync(New, New);
        East.Make("secret");
        East.Must(new Command { UpdateBucket = new() { Name = "secret", Compression = BucketCompression.CompressionOff } });
        East.Put("secret", "k", "text");
        _pair.Answers = _ => false;
        await West.Control.PromoteAsync(default);
        _pair.Answers = _ => true;
        await _pair.RejoinAsync();

        string name = Assert.Single(West.Buckets, name => name.StartsWith("lost-found-secret", StringComparison.Ordinal));
        Assert.Equal(BucketCompression.CompressionOff, West.Bucket(name)!.Compression);
    }

    private static IEnumerable<string> LostAndFoundOf(TestSite site) => site.Buckets
        .Where(name => name.StartsWith("lost-found-", StringComparison.Ordinal))
        .Select(name => site.Text(name, "k")).OfType<string>().Order(StringComparer.Ordinal);

    private void PutWithKms(string bucket) => East.Put(bucket, "kms", new string('x', 40), row => row.InnerSeal =
        new InnerSeal { Kind = InnerSealKind.InnerSealKms, Key = ByteString.CopyFromUtf8("east's"), KeyId = "k" });

    private Task JoinAsync(uint eastLevel, uint westLevel)
    {
        _pair.Upgrade();
        foreach (TestSite site in new[] { East, West }.Where(site => (site == East ? eastLevel : westLevel) == New))
            site.Must(new Command { RaiseLevel = new RaiseLevel { Level = New } });
        East.Make("data");
        return _pair.JoinAsync();
    }

    private async Task DivergeAsync(uint eastLevel = New, uint westLevel = New, Action? more = null)
    {
        await JoinAsync(eastLevel, westLevel);
        East.Put(East.Make("new").Name, "k", LostWrites[0]);
        East.Put("data", "k", LostWrites[1]);
        more?.Invoke();
        await West.Control.PromoteAsync(default);
        await _pair.RunAsync();
        West.Put("data", "k", "west");
        await West.Control.RejoinAsync(false, default);
    }
}
