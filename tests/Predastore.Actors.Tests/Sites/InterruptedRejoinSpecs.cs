using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>A rejoin that meets a rollback, another failover or a client. Only the former primary has the bucket "new".</summary>
public sealed class InterruptedRejoinSpecs : SitePairSpecs
{
    private const string Text = "only copy";

    [Theory]
    [InlineData("never")]
    [InlineData("before")]
    [InlineData("after")]
    public async Task Primary_that_is_rolled_back_to_before_the_rejoin_should_not_delete_the_last_copy(string newKey)
    {
        await OpenRejoinAsync();
        TestSite snapshot = _pair.Copy(West);
        if (newKey == "before")
            _pair.ReplaceKey(East, West);
        await East.RoundAsync();
        Assert.Equal(SiteRole.SiteStandby, East.Role);

        _pair.Use(snapshot);
        if (newKey != "never")
            _pair.ReplaceKey(East, West);
        await _pair.RunAsync();
        Assert.Equal((Text, true), (East.Text("new", "k"), West.View.IsRestored));
        await FailBackAsync();
    }

    /// <summary>With GOLDEN_LOGS=DIRECTORY it writes a golden log.</summary>
    [Theory]
    [InlineData(SiteRole.SiteFormer)]
    [InlineData(SiteRole.SiteStandby)]
    public async Task Site_that_is_promoted_during_its_rejoin_should_send_the_bucket_that_only_it_has(SiteRole role)
    {
        await OpenRejoinAsync();
        _pair.Carries = _ => role == SiteRole.SiteStandby || East.View.Progress.Backlog > 0;
        await East.RoundAsync();
        Assert.Equal((role, 0), (East.Role, East.View.Progress.Backlog));

        _pair.Cut(false);
        await FailBackAsync();
        East.WriteGoldenLog(role == SiteRole.SiteFormer ? "promoted-in-rejoin" : "promoted-after-rejoin");
    }

    [Fact]
    public async Task Former_primary_that_is_promoted_again_should_merge_the_overwrites_of_the_other_site()
    {
        East.Put(East.Make("data").Name, "k", "old");
        await OpenRejoinAsync();
        West.Put("data", "k", "newer");

        await FailBackAsync();
        Assert.Equal("newer", East.Text("data", "k"));
    }

    [Fact]
    public async Task Object_should_be_kept_if_a_client_has_taken_its_key_in_lost_and_found()
    {
        await OpenRejoinAsync();
        _pair.Carries = request => request.Offer is null;
        await East.RoundAsync();
        string taken = Assert.Single(West.Buckets);
        West.Put(taken, "k", "newer");

        _pair.Cut(false);
        SiteNote note = (await _pair.RejoinAsync()).Single(one => one.Kind == SiteNoteKind.SiteNoteLostAndFound);
        string second = Assert.Single(West.Buckets, name => name != taken);
        Assert.Equal((Text, "newer"), (West.Text(second, "k"), West.Text(taken, "k")));
        Assert.Equal(("new", $"The primary does not have its bucket. It is in the bucket {second}."), (note.Bucket, note.Text));
    }

    private async Task OpenRejoinAsync()
    {
        _pair.Upgrade();
        await _pair.JoinAsync();
        East.Put(East.Make("new").Name, "k", Text);
        await West.Control.PromoteAsync(default);
        await _pair.RunAsync();
        await West.Control.RejoinAsync(false, default);
    }

    private async Task FailBackAsync()
    {
        await East.Control.PromoteAsync(default);
        await East.Control.RejoinAsync(false, default);
        await _pair.RunAsync(8);
        Assert.Equal(Text, West.Text("new", "k"));
        _pair.AssertEqual();
    }
}
