using Amazon.Runtime;
using Predastore.Cluster.Tests.Administrators;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using static Predastore.Cluster.Tests.Ldap.LdapClient;

namespace Predastore.Cluster.Tests.Ldap;

/// <summary>Policies belong to a group of the directory, and not to its DN. Alice and Bob are developers.</summary>
public sealed class LdapGroupSpecs : SlapdSpecs
{
    private const string Contractors = $"cn=contractors,{Slapd.Groups}", Externals = $"cn=externals,{Slapd.Groups}";

    // Without its first words, it would also match the job's last error, which outlasts the warning.
    private const string Warning = "will be retried: The directory has no entry for 1 group with policies";

    [Fact]
    public async Task Policies_should_follow_a_renamed_group_and_never_pass_to_a_new_one()
    {
        AWSCredentials alice = await Store.AddKeyAsync("ldap:alice"), bob = await Store.AddKeyAsync("ldap:bob");
        await RenameAsync(alice, bob);

        Ldap.Remove(Slapd.Developers);
        await AdminAsync("ldap sync");
        await Store.WaitForAsync("status --json", $"{Warning}: ldap:{Slapd.Developers} (not found");
        AddGroup(Slapd.Developers, "bob");
        Assert.Contains("No policy is attached", (await Store.SignInAsync("bob"))["Message"]);
        await AdminAsync("ldap sync");
        Assert.False(await Store.CanWriteAsync(bob));
        await Store.WaitForAsync("status --json", $"{Warning}: ldap:{Slapd.Developers} (replaced");
        string grant = $"policy grant --group ldap:{Slapd.Developers} --may-write {Bucket}";
        Assert.Contains("--accept-new-ids", await AdminAsync(grant, Refused));
        await AdminAsync("ldap sync --accept-new-ids");
        Assert.True(await Store.CanWriteAsync(bob));

        Ldap.Remove(Slapd.Developers);
        AddGroup(Slapd.Developers, "bob");
        await AdminAsync("ldap sync");
        Assert.False(await Store.CanWriteAsync(bob));
        await AdminAsync($"group remove --name ldap:{Slapd.Developers}");
        await AdminAsync("ldap sync");
        await AdminAsync(grant);
        Assert.True(await Store.CanWriteAsync(bob));
        await Wait.UntilAsync(
            async () => !(await Store.TypeAsync("status --json")).Contains(Warning, StringComparison.Ordinal), OneServer.Limit,
            "the warning is gone");
    }

    [Fact]
    public async Task Group_that_is_created_again_should_not_free_its_members_from_a_Deny()
    {
        AWSCredentials alice = await Store.AddKeyAsync("ldap:alice");
        await DenyAliceAsync();

        Ldap.Remove(Contractors);
        AddGroup(Contractors, "alice");
        await AdminAsync("ldap sync");
        Assert.False(await Store.CanWriteAsync(alice));

        await AdminAsync($"group remove --name ldap:{Contractors}");
        await AdminAsync("ldap sync");
        Assert.True(await Store.CanWriteAsync(alice));
    }

    [Fact]
    public async Task Policy_of_a_new_group_should_not_reach_the_members_of_a_removed_one()
    {
        AWSCredentials alice = await Store.AddKeyAsync("ldap:alice"), bob = await Store.AddKeyAsync("ldap:bob");
        await DenyAliceAsync();
        RenameAndReuse();
        await AdminAsync("ldap sync");

        await AdminAsync($"group remove --name ldap:{Externals}");
        await AdminAsync($"policy grant --group ldap:{Contractors} --policy no");

        Assert.Equal((true, false), (await Store.CanWriteAsync(alice), await Store.CanWriteAsync(bob)));
    }

    private async Task DenyAliceAsync()
    {
        // After the first periodic sync, only those of the test follow.
        await Store.WaitForAsync("status --json", " compared");
        using HttpClient node = OneServer.Http();
        node.BaseAddress = new Uri(Store.Url);
        await new Person(OneServer.User, OneServer.Password).RunAsync(
            node, "SetPolicy", "PolicyName=no", "PolicyDocument=" + AdminMatrix.Allow("*").Replace("Allow", "Deny"));
        AddGroup(Contractors, "alice");
        await AdminAsync($"policy grant --group ldap:{Contractors} --policy no");
    }

    private void RenameAndReuse()
    {
        Ldap.Modify($"dn: {Contractors}\nchangetype: modrdn\nnewrdn: cn=externals\ndeleteoldrdn: 1");
        AddGroup(Contractors, "bob");
    }

    private async Task RenameAsync(AWSCredentials alice, AWSCredentials bob)
    {
        await DenyAliceAsync();

        // A sign-in sees the new names before any sync, but only the sync tells a renamed group from a replaced one.
        RenameAndReuse();
        Assert.False(await Store.CanWriteAsync((await Store.SignInAsync("alice")).Session));
        Assert.Contains("suspended", (await Store.SignInAsync("bob"))["Message"]);
        await AdminAsync("ldap sync");
        Assert.Equal((false, true), await CanWriteAsync());

        // Each name now means its own group, and a first policy needs no sync.
        await AdminAsync($"policy grant --group ldap:{Contractors} --policy no");
        await AdminAsync($"policy revoke --group ldap:{Externals} --policy no");
        Assert.Equal((true, false), await CanWriteAsync());
        await AdminAsync($"group remove --name ldap:{Contractors}");

        async Task<(bool, bool)> CanWriteAsync() => (await Store.CanWriteAsync(alice), await Store.CanWriteAsync(bob));
    }

    private void AddGroup(string dn, string member)
        => Ldap.Modify($"dn: {dn}\nobjectClass: groupOfNames\nmember: {Slapd.DnOf(member)}");
}
