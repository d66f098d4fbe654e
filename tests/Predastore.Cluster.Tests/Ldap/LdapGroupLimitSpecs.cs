using System.Net;
using Amazon.Runtime;
using Predastore.Testing;
using static Predastore.Cluster.Tests.Ldap.LdapClient;

namespace Predastore.Cluster.Tests.Ldap;

/// <summary>The limit of 900 groups whose DNs total 210 KiB.</summary>
public sealed class LdapGroupLimitSpecs : SlapdSpecs
{
    private const int GroupsMax = 900, DnBytesMax = 210 << 10;

    private static readonly string Alice = Slapd.DnOf("alice"), Bob = Slapd.DnOf("bob");

    [Fact]
    public async Task User_should_work_at_the_limit_and_still_lose_a_group_above_it()
    {
        AWSCredentials alice = await Store.AddKeyAsync("ldap:alice"), bob = await Store.AddKeyAsync("ldap:bob");
        AddGroups("a", Alice, GroupsMax - 1, DnBytesMax - Slapd.Developers.Length);
        Assert.True(await Store.CanWriteAsync((await Store.SignInAsync("alice")).Session));
        Assert.Contains("Changed: 0", await AdminAsync("ldap sync"));
        Assert.True(await Store.CanWriteAsync(alice));

        AddGroups("one-more", Alice, 1, 100);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await Store.SignInAsync("alice")).Status);
        AddGroups("still-above", Alice, 1, 100);
        await LoseAccessAsync(Alice, alice, "size limit");
        Ldap.Remove(Alice);

        AddGroups("b", Bob, GroupsMax - 1, 256 << 10);
        Assert.Contains("too many groups", (await Store.SignInAsync("bob"))["Message"]);
        await LoseAccessAsync(Bob, bob, "too many groups");
    }

    private async Task LoseAccessAsync(string user, AWSCredentials key, string error)
    {
        Assert.Contains(error, await AdminAsync("ldap sync", Refused));
        Assert.True(await Store.CanWriteAsync(key));

        // The group must keep a member.
        Ldap.Change(Slapd.Developers, "add", "member", $"cn=nobody,{user}");
        Ldap.Change(Slapd.Developers, "delete", "member", user);
        await AdminAsync("ldap sync", Refused);
        Assert.False(await Store.CanWriteAsync(key));
    }

    // slapd limits the length of one component, so the groups are in a unit with a long name.
    private void AddGroups(string prefix, string member, int count, int dnBytes)
    {
        string unit = $"ou={prefix.PadRight(dnBytes / count / 3, 'u')},{Slapd.Groups}";
        IEnumerable<string> groups = Enumerable.Range(0, count).Select(at =>
        {
            int bytes = (dnBytes / count) + (at < dnBytes % count ? 1 : 0);
            string name = $"cn={at}-".PadRight(bytes - unit.Length - 1, 'g');
            return $"dn: {name},{unit}\nobjectClass: groupOfNames\nmember: {member}";
        });
        Ldap.Modify(string.Join("\n\n", groups.Prepend($"dn: {unit}\nobjectClass: organizationalUnit")));
    }
}
