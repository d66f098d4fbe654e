using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Actors.Tests.Sites;

public sealed class SiteLevelSpecs : SitePairSpecs
{
    [Fact]
    public async Task Join_should_refuse_a_standby_that_cannot_store_the_identities()
    {
        _pair.Upgrade();
        _pair.East.Must(new Command { RaiseLevel = new() { Level = Feature.Administrators } });
        _pair.East.SetKey("app", "its-secret", key => key.Delegated = true);

        Assert.Contains("Upgrade it first", (await Assert.ThrowsAsync<SiteException>(() => _pair.JoinAsync())).Message);
        Assert.Equal(SiteRole.SiteNone, _pair.West.View.Row.Role);
    }

    [Fact]
    public async Task Join_should_refuse_a_standby_that_cannot_store_the_import_records()
    {
        _pair.Upgrade();
        _pair.West.Must(new Command { RaiseLevel = new() { Level = Feature.Administrators } });
        _pair.East.Must(new Command { RaiseLevel = new() { Level = Feature.Administrators } });
        _pair.East.Must(new Command { RaiseLevel = new() { Level = Feature.ImportRecords } });
        var record = new IdentityRow { Kind = IdentityType.IdentityImportRecord, Id = "hash", Folded = "hash" };
        _pair.East.Must(new Command { ChangeIdentities = new() { Account = "imported", Puts = { record } } });

        Assert.Contains("level 6 on the standby", (await Assert.ThrowsAsync<SiteException>(() => _pair.JoinAsync())).Message);
    }

    [Fact]
    public async Task Admin_permissions_should_reach_only_a_standby_that_guards_them()
    {
        _pair.Upgrade();
        await _pair.JoinAsync();
        _pair.East.Must(new Command { RaiseLevel = new() { Level = Feature.Administrators } });
        IdentityRow[] rows =
        [
            new() { Kind = IdentityType.IdentityPolicy, Versions = { new PolicyVersion { Scope = PolicyScope.Cluster } } },
            new() { Kind = IdentityType.IdentityUser, Inline = { new NamedPolicy { Scope = PolicyScope.Restores } } },
            new() { Kind = IdentityType.IdentityGroup, Policies = { "arn:aws:iam::aws:policy/ClusterOperator" } },
            new() { Kind = IdentityType.IdentityKey, Delegated = true },
        ];
        Array.ForEach(rows, row => (row.Id, row.Folded) = ("ann", "ann"));
        Assert.All(rows, row => Assert.Equal(Feature.Administrators, Setting.Of(row).Level));
        _pair.East.Must(new Command { ChangeIdentities = new() { Account = "admins", Puts = { rows } } });
        var find = new Query
        {
            FindIdentities = new() { Names = { rows.Select(row => new IdentityName { Kind = row.Kind, Id = "ann" }) } },
        };

        await _pair.RunAsync(withObjects: false);
        Assert.All(_pair.West.Bench.Ask(find).Identities, row => Assert.Empty(row.Id));
        Assert.True(_pair.East.View.CommonLevel < Feature.Administrators);
        Assert.Equal(0u, _pair.West.View.Row.PeerLevel);

        _pair.West.Must(new Command { RaiseLevel = new() { Level = Feature.Administrators } });
        await _pair.RunAsync(rounds: 30);
        Assert.All(_pair.West.Bench.Ask(find).Identities, row => Assert.True(row.AffectsAdministration));
        Assert.All([_pair.East, _pair.West], site => Assert.Equal(Feature.Administrators, site.View.CommonLevel));
        _pair.East.WriteGoldenLog("administrators");
    }
}
