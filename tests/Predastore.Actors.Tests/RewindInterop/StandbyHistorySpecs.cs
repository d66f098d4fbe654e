using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Sites;

namespace Predastore.Actors.Tests.RewindInterop;

/// <summary>Each site has its own history, settings and locks.</summary>
public sealed class StandbyHistorySpecs : IDisposable
{
    private const string Bucket = "photos";

    private readonly SitePair _pair = new();

    private RewindDriver East => new(_pair.East.Store.Run, _pair.East.Bench.Ask);

    private RewindDriver West => new(_pair.West.Store.Run, _pair.West.Bench.Ask);

    public void Dispose() => _pair.Dispose();

    [Fact]
    public async Task Locked_history_should_survive_the_primary_and_be_restored_after_a_failover()
    {
        await JoinAsync();
        RewindPoint before = West.Now(Bucket);
        West.Enable(locked: true, before.BucketId);
        _pair.East.Put(Bucket, "key", "ransom");
        East.Purge(Bucket);
        East.Must(new ChangeRewind { Set = new() { Setting = new() } });
        East.Must(new Command { UpdateBucket = new() { Name = Bucket, Versioning = Versioning.Enabled } });
        await _pair.RunAsync();

        Assert.Equal("ransom", _pair.West.Text(Bucket, "key"));
        Assert.Equal(ResultCode.ResultObjectLocked, West.Try(new() { Purge = new() { BucketId = before.BucketId } }).Code);
        Assert.Equal(ResultCode.ResultReadOnly, West.Try(new() { Restore = new() { Point = before } }).Code);
        await FailOverAsync();
        West.Restore(before);
        _pair.Cut(false);
        await _pair.RejoinAsync();

        _pair.AssertEqual();
        Assert.Equal("old", _pair.East.Text(Bucket, "key"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Bucket_that_the_primary_has_replaced_should_stay_in_the_history(bool versioned)
    {
        await JoinAsync(versioned);
        RewindPoint before = West.Now(Bucket);
        West.Enable(locked: true, before.BucketId);
        East.DeleteBucket(Bucket);
        East.Purge(Bucket);
        _pair.East.Make(Bucket);
        await _pair.RunAsync();

        Assert.Null(_pair.West.View.Page.Dropped);
        Assert.Empty(West.Log(Bucket));
        await FailOverAsync();
        West.Restore(before, "saved");
        Assert.True(West.State("saved").Setting.Locked);
        _pair.Cut(false);
        await _pair.RejoinAsync();

        _pair.AssertEqual();
        Assert.Equal("old", _pair.East.Text("saved", "key"));
    }

    // An object that arrives after its delete marker leaves no history row. A purge of that row gives the same state.
    [Fact]
    public async Task Hidden_object_without_a_history_row_should_be_undeleted_after_a_failover()
    {
        await JoinAsync(versioned: true);
        _pair.East.Delete(Bucket, "key");
        await _pair.RunAsync();
        West.Must(new ChangeRewind { Purge = new() { BucketId = West.State(Bucket).BucketId, Key = "key" } });
        Assert.Empty(West.Log(Bucket));

        await FailOverAsync();
        West.Undelete(Bucket);
        Assert.Equal("old", _pair.West.Text(Bucket, "key"));
    }

    [Theory]
    [InlineData(Bucket, false, 0)]
    [InlineData(Bucket, true, 0)]
    [InlineData(Bucket, true, 5)]
    [InlineData("renamed", false, 5)]
    [InlineData("renamed", true, 0)]
    public async Task Undelete_and_clone_at_the_primary_should_reach_the_standby(string name, bool versioned, int roundsBetween)
    {
        await JoinAsync(versioned);
        East.Restore(East.Now(Bucket), "clone");
        East.DeleteBucket(Bucket);
        await _pair.RunAsync(roundsBetween);
        East.Undelete(Bucket, name);
        await _pair.RunAsync();

        _pair.AssertEqual();
        Assert.Equal(["clone", name], _pair.West.Buckets);
        Assert.All(_pair.West.Buckets, bucket => Assert.Equal("old", _pair.West.Text(bucket, "key")));
    }

    [Fact]
    public async Task Older_null_version_should_replace_a_newer_one_after_two_unsent_restores()
    {
        await JoinAsync();
        East.Must(new Command { UpdateBucket = new() { Name = Bucket, Versioning = Versioning.Suspended } });
        RewindPoint before = East.Now(Bucket);
        _pair.East.Put(Bucket, "key", "new");
        await _pair.RunAsync();

        for (int round = 0; round < 2; round++)
        {
            _pair.East.Delete(Bucket, "key", "null");
            East.Restore(before);
        }

        await _pair.RunAsync();
        Assert.Equal("old", _pair.West.Text(Bucket, "key"));
        _pair.AssertEqual();
    }

    [Fact]
    public async Task Standby_of_the_last_release_should_follow_a_restore()
    {
        _pair.Carries = request =>
        {
            Assert.DoesNotContain("\"since\"", request.ToString());
            return true;
        };
        _pair.West.Store.FeatureLevel = Feature.Sites;
        await _pair.JoinAsync();
        _pair.Upgrade(west: false);
        await FillAsync(versioned: false);
        _pair.East.Delete(Bucket, "key");
        await _pair.RunAsync();
        Assert.Null(_pair.West.Text(Bucket, "key"));

        East.Undelete(Bucket);
        await _pair.RunAsync();

        Assert.Equal("old", _pair.West.Text(Bucket, "key"));
    }

    private async Task JoinAsync(bool versioned = false)
    {
        _pair.Upgrade();
        West.Enable();
        await _pair.JoinAsync();
        await FillAsync(versioned);
    }

    private Task FillAsync(bool versioned)
    {
        East.Enable();
        _pair.East.Make(Bucket, isLocked: versioned);
        _pair.East.Put(Bucket, "key", "old");
        return _pair.RunAsync();
    }

    private async Task FailOverAsync()
    {
        _pair.Cut();
        await _pair.West.Control.PromoteAsync(default);
    }
}
