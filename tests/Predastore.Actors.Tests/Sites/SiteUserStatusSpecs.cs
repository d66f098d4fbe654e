using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>Disabled users and groups in a pair of sites.</summary>
public sealed class SiteUserStatusSpecs : SitePairSpecs
{
    [Theory]
    [InlineData(IdentityType.IdentityUser, "disabled-user")]
    [InlineData(IdentityType.IdentityGroup, "disabled-group")]
    public async Task Status_should_reach_only_a_standby_that_enforces_it(IdentityType kind, string goldenLog)
    {
        await _pair.JoinAsync();
        _pair.Upgrade(west: false);
        Assert.Equal(Feature.DisabledUsers, CommandLevel.Of(Put(kind, isDisabled: true)));
        _pair.East.Must(Put(kind, isDisabled: true));
        var find = new Query { FindIdentities = new() { Names = { new IdentityName { Kind = kind, Id = "ann" } } } };
        await _pair.RunAsync(withObjects: false);
        Assert.Empty(_pair.West.Bench.Ask(find).Identities[0].Id);
        Assert.True(_pair.East.View.MayHaveLevel3Standby);

        _pair.Upgrade(east: false);
        await _pair.RunAsync(rounds: 30);

        Assert.True(_pair.West.Bench.Ask(find).Identities[0].Inactive);
        Assert.False(_pair.East.View.MayHaveLevel3Standby);
        _pair.West.WriteGoldenLog(goldenLog);
    }

    [Fact]
    public async Task Rejoin_should_report_a_user_that_only_the_former_primary_disabled()
    {
        _pair.Upgrade();
        _pair.East.Must(Put(IdentityType.IdentityUser, isDisabled: false));
        await _pair.JoinAsync();
        _pair.Cut();
        await _pair.West.Control.PromoteAsync(default);
        Assert.False(_pair.West.View.MayHaveLevel3Standby);
        _pair.East.Must(Put(IdentityType.IdentityUser, isDisabled: true));
        _pair.Cut(false);
        await _pair.RunAsync(2);

        Assert.Equal(SiteNoteKind.SiteNoteRevokedKey, Assert.Single(await _pair.RejoinAsync()).Kind);
    }

    private Command Put(IdentityType kind, bool isDisabled) => new()
    {
        ChangeIdentities = new()
        {
            Account = "me",
            Expected = _pair.East.Bench.Ask(new Query { FindIdentities = new() { Account = "me" } }).IdentitiesChanged,
            Puts = { new IdentityRow { Kind = kind, Id = "ann", Name = "ann", Folded = "ann", Inactive = isDisabled } },
        },
    };
}
