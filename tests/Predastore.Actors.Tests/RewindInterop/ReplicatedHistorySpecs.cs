using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using static Predastore.Actors.Tests.Metadata.RulePair;

namespace Predastore.Actors.Tests.RewindInterop;

/// <summary>Bucket replication sends restores, and never the history.</summary>
public sealed class ReplicatedHistorySpecs
{
    [Theory]
    [InlineData(Versioning.Off, true)]
    [InlineData(Versioning.Off, false)]
    [InlineData(Versioning.Enabled, true)]
    [InlineData(Versioning.Enabled, false)]
    [InlineData(Versioning.Suspended, true)]
    [InlineData(Versioning.Suspended, false)]
    public async Task Restore_should_reach_a_target_of_the_last_release(Versioning versioning, bool sendsMistakes)
    {
        using var pair = new RulePair(versioning, level: 3);
        pair.Must(pair.Source, new Command { RaiseLevel = new() { Level = Feature.Rewind } });
        RewindDriver source = Enable(pair, pair.Source);
        pair.Set(Rule());
        string[] keys = ["erased", "deleted", "overwritten", "retagged"];
        string[] ids = [.. keys.Select(key => pair.Put(key, "old", tags: Tag("old")))];
        await pair.SendAsync();
        RewindPoint before = source.Now(Bucket);
        pair.Update("erased", ids[0], new() { SetTags = true });
        await pair.SendAsync();
        pair.Delete("erased", ids[0]);
        pair.Delete("deleted");
        pair.Put("overwritten", "new");
        pair.Update("retagged", ids[3], new() { SetTags = true });
        pair.Put("created");
        if (sendsMistakes)
            await pair.SendAsync();

        source.Restore(before, mode: RestoreMode.Exact);
        await pair.SendAsync();

        Assert.All(keys.Select(key => pair.Target.Get(Copy, key, data: true).Version),
            row => Assert.Equal(("old", Tag("old")), (row.Inline.Sealed.ToStringUtf8(), row.Tags.Single())));
        Assert.Equal(Listing(pair.Source, Bucket), Listing(pair.Target, Copy));
        Assert.Empty((await pair.VerifyAsync()).Findings);

        // A difference makes the comparison send rows instead of a hash.
        pair.Update("retagged", "", new() { SetTags = true }, Copy);
        Assert.Single((await pair.VerifyAsync()).Findings);
        Assert.DoesNotContain(pair.Requests, request => request.Contains("\"since\"", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Bucket)]
    [InlineData("renamed")]
    public async Task Undeleted_bucket_should_replicate_only_after_its_old_stream_has_drained(string name)
    {
        using var pair = new RulePair();
        RewindDriver source = Enable(pair, pair.Source);
        pair.Set(Rule());
        pair.Put("key");
        await pair.SendAsync();
        source.DeleteBucket(Bucket);
        Assert.True(pair.View().Head.Drains);
        source.Undelete(Bucket, name);

        pair.Must(pair.Source, new Command { ChangeLink = new() { Link = pair.Link().Id, Rescan = true } });
        Assert.Equal((true, false), (pair.View().Head.Drains, pair.Link().Scanning));
        ReplicationFilter[] rules = [new(Rule()) { Existing = true }];
        Assert.Contains("still being sent", pair.TrySet(rules, name).Message);
        await pair.SendOnceAsync();
        Assert.Empty(Listing(pair.Target, Copy));

        Assert.Equal(ResultCode.ResultOk, pair.TrySet(rules, name).Code);
        await pair.SendAsync(name);
        Assert.Equal(Assert.Single(Listing(pair.Source, name)), Assert.Single(Listing(pair.Target, Copy)));
    }

    [Fact]
    public async Task Undeleted_target_should_get_the_replicas_that_it_lacks()
    {
        using var pair = new RulePair();
        RewindDriver target = Enable(pair, pair.Target);
        pair.Set(Rule());
        pair.Put("early");
        await pair.SendAsync();
        RewindPoint early = target.Now(Copy);
        pair.Put("late");
        await pair.SendAsync();

        target.DeleteBucket(Copy);
        target.Restore(early);
        pair.Put("next");
        await pair.SendAsync();

        Assert.Equal(Listing(pair.Source, Bucket), Listing(pair.Target, Copy));
        Assert.Empty((await pair.VerifyAsync()).Findings);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Recovery_point_should_not_cover_a_restored_object_while_its_deletion_may_be_sent_again(bool wasOverwritten)
    {
        using var streams = new StreamBench(Versioning.Suspended);
        Bench source = streams.Source;
        source.Execute(new Command { RaiseLevel = new() { Level = Feature.Rewind } });
        var rewind = new RewindDriver(command => source.Execute(command), source.Ask);
        rewind.Enable();
        StreamBench.Put(source, "k");
        streams.Send();
        RewindPoint before = rewind.Now("b");
        if (wasOverwritten)
            StreamBench.Put(source, "k");
        long deletedMs = source.NowMs;
        source.Delete("b", "k", VersionId.Null);
        rewind.Restore(before);

        source.NowMs += 10;
        StreamBench.Read restored = streams.Take();
        StreamBench.Put(source, "k");
        streams.Acknowledge(restored, streams.Offer(restored));
        Assert.Equal(deletedMs, streams.Link.CompleteUntilMs(source.NowMs));

        // The tombstone cannot delete the newer object, so a key that keeps changing does not hold the recovery point back.
        StreamBench.Read newer = streams.Take();
        StreamBench.Put(source, "k");
        streams.Acknowledge(newer, streams.Offer(newer));
        Assert.Equal(source.NowMs, streams.Link.CompleteUntilMs(source.NowMs));
    }

    private static RewindDriver Enable(RulePair pair, Bench bench)
    {
        var driver = new RewindDriver(command => pair.Run(bench, command), bench.Ask);
        driver.Enable();
        return driver;
    }
}
