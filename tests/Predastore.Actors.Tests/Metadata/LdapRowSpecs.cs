using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class LdapRowSpecs : BenchSpecs
{
    private static readonly IdentityRow[] Rows =
    [
        new()
        {
            Kind = IdentityType.IdentityUser, Id = "user", Folded = "ldap:uid=a",
            Directory = new()
            {
                Dn = "uid=a", Login = "a", Groups = { "cn=g" }, EntryId = "1", Revoked = "gone", LoginTaken = true,
                HadPolicies = true,
            },
        },
        new()
        {
            Kind = IdentityType.IdentityProvider, Id = "LDAP", Folded = "ldap", Url = "ldaps://dc:636",
            Ldap = new()
            {
                Account = "1", Tls = "verify", BindDn = "cn=lookup", UserBases = { "ou=people" }, UserFilter = "(uid=%s)",
                GroupBases = { "ou=groups" }, GroupFilter = "(member=%d)", SyncSeconds = 300,
            },
        },
    ];

    // An older standby would accept the keys of a revoked user.
    [Fact]
    public void Rows_should_need_their_level_at_the_standby() => Assert.All(Rows, row => Assert.Equal(5u, Setting.Of(row).Level));

    /// <summary>An older standby would match groups by their DN. With <c>GOLDEN_LOGS</c> it writes the golden log.</summary>
    [Fact]
    public void Uuid_and_state_of_a_group_should_need_their_level_and_be_kept()
    {
        Assert.Equal(
            [Feature.Ldap, Feature.LdapGroupIds, Feature.LdapGroupIds],
            new[] { GroupOf("", ""), GroupOf("1", ""), GroupOf("", "gone") }.Select(row => Setting.Of(row).Level));
        _bench.RaiseTo(Feature.LdapGroupIds);

        _bench.Execute(
            new Command { ChangeIdentities = new() { Puts = { GroupOf("1", "gone") } }, FeatureLevel = Feature.LdapGroupIds });

        var find = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityGroup, Id = "group" } } };
        Assert.Equal(GroupOf("1", "gone").Directory, _bench.Ask(new Query { FindIdentities = find }).Identities[0].Directory);
        _bench.WriteGoldenLog("ldap-group");

        static IdentityRow GroupOf(string uuid, string revoked) => new()
        {
            Kind = IdentityType.IdentityGroup,
            Id = "group",
            Folded = "ldap:cn=g",
            Directory = new() { Dn = "cn=g", EntryId = uuid, Revoked = revoked },
        };
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Rows_should_keep_the_configuration_and_what_the_directory_said()
    {
        _bench.RaiseTo(Feature.Ldap);

        _bench.Execute(new Command { ChangeIdentities = new() { Puts = { Rows } }, FeatureLevel = Feature.Ldap }.Clone());

        var find = new FindIdentities { Names = { Rows.Select(row => new IdentityName { Kind = row.Kind, Id = row.Id }) } };
        Assert.Equal(Rows, _bench.Ask(new Query { FindIdentities = find }).Identities.Select(row => Setting.Of(row).Identity));
        _bench.WriteGoldenLog("ldap-detached");
    }
}
