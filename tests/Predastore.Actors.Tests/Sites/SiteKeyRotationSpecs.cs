using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;

namespace Predastore.Actors.Tests.Sites;

/// <summary>Sites whose replication keys are replaced, with and without a rollback.</summary>
public sealed class SiteKeyRotationSpecs : SitePairSpecs
{
    /// <summary>With GOLDEN_LOGS=DIRECTORY it writes the golden logs of both sites.</summary>
    [Fact]
    public async Task Rotations_should_raise_no_alarm_and_keep_a_bounded_number_of_tokens()
    {
        await JoinAsync();
        await RotateKeysAsync(18);
        _pair.ReplaceKey(East, West);

        Assert.Empty(East.View.Warnings.Concat(West.View.Warnings));
        Assert.Equal((_pair.NowMs, 16), (East.View.UntilMs, West.View.Page.History.Count));
        East.WriteGoldenLog("rotated-keys");
        West.WriteGoldenLog("rotated-keys");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Primary_that_gets_a_new_key_after_a_rollback_should_stop(int forgottenKeys)
    {
        await JoinAsync();
        TestSite snapshot = _pair.Copy(East);
        East.Put("data", "new", "only copy");
        await _pair.RunAsync();
        await RotateKeysAsync(forgottenKeys);
        _pair.Use(snapshot);

        // A key that was never used must not displace the token of the one before it.
        _pair.ReplaceKey(East, West);
        await RotateKeysAsync(1);
        Assert.True(East.View.IsRestored);

        await West.Control.PromoteAsync(default);
        await _pair.RejoinAsync();
        Assert.Equal("only copy", East.Text("data", "new"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Standby_that_gets_a_new_key_after_a_rollback_should_get_all_objects_again(bool isPromoted)
    {
        await JoinAsync();
        TestSite snapshot = _pair.Copy(West);
        East.Put("data", "new", "only copy");
        await _pair.RunAsync();
        _pair.Use(snapshot);
        _pair.ReplaceKey(East, West);
        if (isPromoted)
        {
            await West.Control.PromoteAsync(default);
            await _pair.RejoinAsync();
        }

        await _pair.RunAsync();
        Assert.Equal("only copy", West.Text("data", "new"));
        _pair.AssertEqual();
    }

    [Fact]
    public async Task Standby_that_gets_a_new_key_after_a_rollback_should_not_take_over_with_deleted_objects()
    {
        await JoinAsync();
        TestSite snapshot = _pair.Copy(West);
        East.Delete("data", "old");
        await _pair.RunAsync();
        _pair.Use(snapshot);
        await RotateKeysAsync(1);

        SiteException refusal = await Assert.ThrowsAsync<SiteException>(() => East.Control.SwitchAsync(new(), default));
        Assert.Contains("has versions that this site has deleted", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_keys_after_a_failover_should_not_change_the_result_of_the_rejoin()
    {
        await JoinAsync();
        East.Put("data", "deleted", "text");
        await _pair.RunAsync();
        East.Put("data", "old", "unsent");
        await West.Control.PromoteAsync(default);
        West.Delete("data", "deleted");
        await _pair.RunAsync();
        _pair.ReplaceKey(East, West);
        _pair.ReplaceKey(West, East);
        await _pair.RunAsync();
        await _pair.RejoinAsync();

        Assert.Equal(("unsent", null), (West.Text("data", "old"), West.Text("data", "deleted")));
        Assert.Equal(["data"], West.Buckets);
        _pair.AssertEqual();
    }

    [Fact]
    public async Task Key_that_is_revoked_during_a_request_should_raise_no_alarm()
    {
        await JoinAsync();
        ReplicationKeyRow key = West.Key;
        var request = new ReplicationRequest { History = new() { Token = East.View.Page.History.Single().Token } };
        _pair.ReplaceKey(East, West);

        await new ReplicationReceiver(West.Store, West.Store).HandleAsync(key, request, Stream.Null, default);
        Assert.False(West.View.IsOnSafetyHold);
    }

    private async Task RotateKeysAsync(int times)
    {
        for (int time = 0; time < times; time++)
        {
            _pair.ReplaceKey(East, West);
            await _pair.RunAsync();
        }
    }

    private async Task JoinAsync()
    {
        _pair.Upgrade();
        East.Put(East.Make("data").Name, "old", "old");
        await _pair.JoinAsync();
    }
}
