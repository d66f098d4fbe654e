using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>What a primary remembers of its own changes until the other site has seen them.</summary>
public sealed class SettingBaseSpecs : SitePairSpecs
{
    [Theory]
    [InlineData(Feature.SettingBases, "kept new", "requestLimits")]
    [InlineData(Feature.SettingBases - 1, "kept old", "")]
    public async Task Rejoin_should_not_take_a_change_since_the_failover_for_a_restriction(
        uint level, string policies, string documents)
    {
        _pair.Upgrade(level);
        _pair.East.Make("b");
        Attach(_pair.East, "kept", "old", "revoked");
        await _pair.JoinAsync();
        _pair.Cut();
        await _pair.West.Control.PromoteAsync(default);
        Attach(_pair.East, "kept", "old");
        _pair.East.Must(new Command { UpdateBucket = new() { Name = "b", Acl = "public-read" } });
        Attach(_pair.West, "kept", "revoked");
        Attach(_pair.West, "kept", "revoked", "new");
        _pair.West.Must(new() { UpdateBucket = new() { Name = "b", PutDocuments = { ["requestLimits"] = ByteString.Empty } } });
        if (level == Feature.SettingBases)
            _pair.West.WriteGoldenLog("setting-bases");
        _pair.Cut(false);
        await _pair.RunAsync(2);

        await _pair.RejoinAsync();

        List<Setting> seen = _pair.West.Rejoined;
        Assert.Equal(policies, string.Join(' ', seen.Single(one => one.Identity is not null).Identity.Policies));
        Assert.Equal(documents, string.Join(' ', seen.Single(one => one.Bucket is not null).Bucket.Documents.Keys));
    }

    [Fact]
    public async Task Recovery_point_should_stay_before_the_backlog_of_a_deleted_bucket()
    {
        _pair.Upgrade(Feature.DroppedBacklogs);
        _pair.East.Put(_pair.East.Make("b").Name, "k", "sent");
        await _pair.JoinAsync();
        _pair.Cut();
        _pair.East.Delete("b", "k");
        long deletedMs = _pair.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _pair.Time.Advance(TimeSpan.FromMinutes(5));

        _pair.East.Must(new Command { DeleteBucket = new() { Name = "b" } });

        Assert.InRange(_pair.East.View.UntilMs!.Value, 1, deletedMs);
        _pair.East.WriteGoldenLog("dropped-backlog");
        _pair.Cut(false);
        await _pair.RunAsync();
        Assert.InRange(_pair.East.View.UntilMs!.Value, deletedMs + 1, long.MaxValue);
    }

    private static void Attach(TestSite site, params string[] policies)
    {
        var user = new IdentityRow { Kind = IdentityType.IdentityUser, Id = "ann", Name = "ann", Folded = "ann" };
        user.Policies.AddRange(policies);
        ulong revision = site.Bench.Ask(new Query { FindIdentities = new() { Account = "me" } }).IdentitiesChanged;
        site.Must(new Command { ChangeIdentities = new() { Account = "me", Expected = revision, Puts = { user } } });
    }
}
