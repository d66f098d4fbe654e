using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using static Predastore.Actors.Tests.Metadata.RulePair;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A second source for a target bucket needs the consent of an administrator.</summary>
public sealed class TargetClaimSpecs
{
    [Theory]
    [InlineData("enabled", 4)]
    [InlineData("disabled", 4)]
    [InlineData("removed", 4)]
    [InlineData("deleted", 4)]
    [InlineData("enabled", 3)]
    [InlineData("removed", 3)]
    [InlineData("deleted", 3)]
    public void Second_source_should_be_refused_until_an_administrator_consents(string first, uint levelOfFirst)
    {
        using var pair = new RulePair(level: levelOfFirst);
        pair.Set(Rule());
        if (levelOfFirst == 3)
            pair.Upgrade();
        if (first is "disabled" or "removed")
            pair.Set(first == "removed" ? null : []);
        if (first == "deleted")
            pair.Must(pair.Source, new Command { DeleteBucket = new DeleteBucket { Name = Bucket } });
        string second = first == "deleted" ? Bucket : "ann";
        pair.Make(second);

        Assert.Contains("replication share", pair.TrySet([Rule()], second).Message, StringComparison.Ordinal);
        Assert.Equal(ResultCode.ResultOk, pair.Share(second).Code);
        Assert.Equal(ResultCode.ResultOk, pair.TrySet([Rule()], second).Code);
        Assert.True(pair.Link(second).Shared);

        Assert.Equal(ResultCode.ResultInvalidState, pair.Share(second, revoke: true).Code);
        pair.TrySet(null, second);
        Assert.Equal(ResultCode.ResultOk, pair.Share(second, revoke: true).Code);
        Assert.Equal(ResultCode.ResultInvalidArgument, pair.TrySet([Rule()], second).Code);
    }

    [Theory]
    [InlineData("https://DR:443/", "other", ResultCode.ResultInvalidArgument)]
    [InlineData("https://alias", StreamBench.KeyId, ResultCode.ResultInvalidArgument)]
    [InlineData("https://elsewhere", "other", ResultCode.ResultOk)]
    public void Second_remote_should_count_as_the_same_store_by_its_address_or_key(string address, string key, ResultCode code)
    {
        using var pair = new RulePair();
        pair.Set(Rule());
        pair.Make("ann");
        var remote = new RemoteRow { Name = "twin", Address = address, KeyId = key, Allows = { Any } };
        pair.Must(pair.Source, new Command { PutRemote = remote });

        Assert.Equal(code, pair.TrySet([Rule()], "ann", "twin").Code);
    }

    [Fact]
    public async Task Sources_that_shared_a_target_at_level_3_should_keep_sending_and_editing_their_rules()
    {
        using var pair = new RulePair(level: 3);
        pair.Set(Rule());
        pair.Make("ann");
        pair.TrySet([Rule()], "ann");
        pair.Upgrade();

        pair.TrySet(null, "ann");
        Assert.Equal(ResultCode.ResultOk, pair.TrySet([Rule("a")], "ann").Code);
        foreach (string bucket in (string[])[Bucket, "ann"])
        {
            pair.Put($"a-{bucket}", bucket: bucket);
            await pair.SendAsync(bucket);
        }

        Assert.Equal(2, Listing(pair.Target, Copy).Length);
    }

    [Theory]
    [InlineData("a sender that does not check", false)]
    [InlineData("another cluster with the same key", false)]
    [InlineData("another cluster with a wildcard key", false)]
    [InlineData("another cluster with a key that names the bucket", true)]
    [InlineData("the other site with a wildcard key", true)]
    public async Task Target_should_take_a_second_source_only_with_consent(string who, bool isTaken)
    {
        using var pair = new RulePair();
        pair.Set(Rule());
        pair.Put("k");
        await pair.SendAsync();
        ReplicationHeader head = pair.View().Head;
        if (who.StartsWith("a sender", StringComparison.Ordinal))
            (head.Source, head.ChecksSources) = ("ann", false);
        else
            (head.ClusterId, head.Uid) = (Bench.Bytes("far"), who.Contains("site", StringComparison.Ordinal) ? head.Uid : new());
        if (who.EndsWith("same key", StringComparison.Ordinal))
        {
            head.Source = "ann";
        }
        else if (head.ChecksSources)
        {
            (pair.Key.Id, pair.Key.Name) = ("LINK-00000000000000000002", "second");
            pair.Key.Buckets[0] = who.EndsWith("bucket", StringComparison.Ordinal) ? Copy : "*";
            pair.Must(pair.Target, new Command { PutLinkKey = pair.Key });
        }

        ReplicationResponse answer =
            await pair.CallAsync(new ReplicationRequest { Offer = new LinkOffer { Head = head } }, null, default);

        Assert.Equal(isTaken ? null : ReplicationFaultKind.Denied, answer.Error?.Fault);
    }
}
