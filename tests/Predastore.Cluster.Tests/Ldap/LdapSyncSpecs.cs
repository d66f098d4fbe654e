using System.Net;
using Amazon.Runtime;
using Predastore.Cluster.Tests.Administrators;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using static Predastore.Cluster.Tests.Ldap.LdapClient;

namespace Predastore.Cluster.Tests.Ldap;

public sealed class LdapSyncSpecs : SlapdSpecs
{
    private const string Lock = "pwdAccountLockedTime", ForGood = "000001010000Z";

    private static readonly string Alice = Slapd.DnOf("alice"), Bob = Slapd.DnOf("bob");

    private string Plain => $"--url {Ldap.Url} --tls off";

    [Fact]
    public async Task Disabled_regrouped_removed_or_replaced_user_should_lose_access_even_after_a_restore()
    {
        await SetAsync($"{Plain} {Searches.Replace("(uid=%s)", "(&(uid=%s)(!(title=gone)))")} --sync-interval 1s");
        AWSCredentials key = await Store.AddKeyAsync("ldap:alice"), other = await Store.AddKeyAsync("ldap:bob");
        await Store.Hosts.ConfirmKeyAsync();
        await AdminAsync($"backup --out {Store["backup"]}");
        (string Dn, string Verb, string Attribute, string Value)[] changes =
            [(Alice, "add", Lock, ForGood), (Alice, "add", "title", "gone"), (Slapd.Developers, "delete", "member", Alice)];
        foreach ((string dn, string verb, string attribute, string value) in changes)
        {
            AWSCredentials session = (await Store.SignInAsync("alice")).Session;
            Ldap.Change(dn, verb, attribute, value);
            await WaitAsync(key, canWrite: false);
            Assert.False(await Store.CanWriteAsync(session));
            Assert.Equal(HttpStatusCode.BadRequest, (await Store.SignInAsync("alice")).Status);
            Ldap.Change(dn, verb == "add" ? "delete" : "add", attribute, value);
            await AdminAsync("ldap sync");
            await WaitAsync(key, canWrite: true);
            Assert.Equal(attribute == "member", await Store.CanWriteAsync(session));
        }

        await ReplaceAliceAsync(key);
        Assert.True(await Store.CanWriteAsync(other));
        await RestoreAsync();
        await WaitAsync(key, canWrite: false);
        Assert.True(await Store.CanWriteAsync(other));
    }

    [Fact]
    public async Task Key_should_work_only_while_the_account_is_valid()
    {
        AWSCredentials key = await Store.AddKeyAsync("ldap:alice");
        Ldap.Change(Alice, "add", "objectClass", "shadowAccount");
        (string Attribute, string Invalid, string Valid)[] times =
        [
            ("pwdEndTime", "20200101000000Z", "299901010000+0100"), ("pwdStartTime", "29990101000000.5Z", ForGood),
            ("shadowExpire", "18262", "-1"), ("shadowExpire", "1", "99999"),
        ];
        foreach ((string attribute, string invalid, string valid) in times)
        {
            foreach (string value in (string[])[invalid, valid])
            {
                Ldap.Change(Alice, "replace", attribute, value);
                await AdminAsync("ldap sync");
                Assert.True(await Store.CanWriteAsync(key) == (value == valid), $"{attribute}: {value}");
            }
        }
    }

    [Fact]
    public async Task Failing_directory_should_revoke_nobody_and_delay_no_request()
    {
        AWSCredentials key = await Store.AddKeyAsync("ldap:alice"), other = await Store.AddKeyAsync("ldap:bob");
        AWSCredentials session = (await Store.SignInAsync("alice")).Session;

        // The first write compiles its code, which can outlast the directory's timeout on a busy machine.
        Assert.True(await Store.CanWriteAsync(key) && await Store.CanWriteAsync(session));
        Signals.Send(Ldap.ProcessId, Signals.Stop);
        Task<string> test = AdminAsync("ldap test", Refused);
        Task<SignIn[]> signIns = Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Store.SignInAsync("alice")));
        Assert.True(await Store.CanWriteAsync(key) && await Store.CanWriteAsync(session));
        Assert.False(test.IsCompleted);
        Assert.Contains("lookup bind: no response within 10 s", await test);
        Ldap.Stop();
        Assert.All(await signIns, one => Assert.Equal(HttpStatusCode.ServiceUnavailable, one.Status));
        await RequireAccessAsync(Searches, "'connect' failed");
        await Store.WaitForAsync("status --json", "is failing and will be retried: The LDAP step");

        await Ldap.RestartAsync();
        await RequireAccessAsync(Searches.Replace("ou=people", "ou=none"), "does not exist");
        await RequireAccessAsync(Searches.Replace("ou=groups", "ou=none"), "does not exist");

        // Alice's groups exceed the size limit of the lookup account. Bob comes after her, and is still revoked.
        foreach (int number in Enumerable.Range(0, 3))
            Ldap.Modify($"dn: cn=g{number},{Slapd.Groups}\nobjectClass: groupOfNames\nmember: {Alice}");
        Ldap.Remove(Bob);
        await RequireAccessAsync(Searches, "size limit");
        Assert.False(await Store.CanWriteAsync(other));

        await File.WriteAllTextAsync(Store["password"], "outdated");
        await RequireAccessAsync(Searches, "'lookup bind' failed");

        async Task RequireAccessAsync(string searches, string error)
        {
            await SetAsync($"{Plain} {searches} --skip-test");
            Assert.Contains(error, await AdminAsync("ldap sync", Refused));
            Assert.True(await Store.CanWriteAsync(key) && await Store.CanWriteAsync(session), error);
        }
    }

    [Fact]
    public async Task Restrictions_should_survive_a_rename_a_user_manager_and_a_failing_group_search()
    {
        AWSCredentials alice = await Store.AddKeyAsync("ldap:alice"), bob = await Store.AddKeyAsync("ldap:bob");
        using HttpClient node = OneServer.Http();
        node.BaseAddress = new Uri(Store.Url);
        var root = new Person(OneServer.User, OneServer.Password);
        await root.RunAsync(
            node, "SetPolicy", "PolicyName=no", "PolicyDocument=" + AdminMatrix.Allow("*").Replace("Allow", "Deny"));

        // Carol is in both groups, and has no row yet.
        string limited = $"cn=limited,{Slapd.Groups}";
        Ldap.Modify($"dn: {limited}\nobjectClass: groupOfNames\nmember: {Slapd.DnOf("carol")}");
        await AdminAsync($"policy grant --group ldap:cn=admins,{Slapd.Groups} --policy ClusterAdministrator");
        await AdminAsync($"policy grant --group ldap:{limited} --policy no");
        Person manager = await root.RunAsync(node, "AddUser", "UserName=manager", "Policies.member.1=IAMFullAccess");
        Assert.Contains("applies to an administrator", await manager.FormAsync(node, "iam",
            $"Action=DetachGroupPolicy&GroupName=ldap:{Uri.EscapeDataString(limited)}"
            + "&PolicyArn=arn:aws:iam::123456789012:policy/no"));

        await AdminAsync("policy grant --user ldap:dave --policy no");
        Ldap.Modify($"dn: {Slapd.DnOf("dave")}\nchangetype: modrdn\nnewrdn: cn=dave\ndeleteoldrdn: 0");
        Ldap.Change(Slapd.Developers, "add", "member", $"cn=dave,{Slapd.People}");
        Assert.False(await Store.CanWriteAsync((await Store.SignInAsync("dave")).Session));

        await SetAsync($"{Plain} {Searches.Replace("ou=groups", "ou=none")} --skip-test");
        Assert.True(await Store.CanWriteAsync(alice) && await Store.CanWriteAsync(bob));
        Ldap.Change(Slapd.Developers, "delete", "member", Alice);
        Ldap.Remove(Bob);
        Assert.Contains("does not exist", await AdminAsync("ldap sync", Refused));
        Assert.False(await Store.CanWriteAsync(alice) || await Store.CanWriteAsync(bob));
    }

    private async Task ReplaceAliceAsync(AWSCredentials key)
    {
        await SetAsync($"{Plain} {Searches}");
        Ldap.Remove(Alice);
        await AdminAsync("ldap sync");
        Assert.False(await Store.CanWriteAsync(key));
        Ldap.AddUser(Alice, "alice", "rebuilt");
        await AdminAsync("ldap sync");
        Assert.False(await Store.CanWriteAsync(key));
        await Store.WaitForAsync("admin ldap show", "replaced by another entry");
        await AdminAsync("ldap sync --accept-new-ids");
        Assert.True(await Store.CanWriteAsync(key));

        Ldap.Remove(Alice);
        Ldap.AddUser(Alice, "alice", "newcomer");
        Assert.Equal(HttpStatusCode.BadRequest, (await Store.SignInAsync("alice", "newcomer")).Status);
        Assert.False(await Store.CanWriteAsync(key));
        await AdminAsync("user remove --name ldap:alice");
        Assert.True(await Store.CanWriteAsync((await Store.SignInAsync("alice", "newcomer")).Session));
        Assert.False(await Store.CanWriteAsync(key));
    }

    private async Task RestoreAsync()
    {
        await Store.Process.KillAsync();
        foreach (string name in Ldap.Variables.Keys)
            Store.Variables.Remove(name);
        string[] restored = [Store["restored"], "--encryption-key-file", Store["data/_predastore/master.key"]];
        CommandResult restore = await S3dProcess.RunAsync(
            ["restore", "--from", Store["backup"], "--accept-loss", "--server", .. restored]);
        Assert.True(restore.ExitCode == 0, restore.Error);
        await Store.StartAsync(restored);
    }

    private Task WaitAsync(AWSCredentials key, bool canWrite) => Wait.UntilAsync(
        async () => await Store.CanWriteAsync(key) == canWrite, OneServer.Limit, $"the key can write: {canWrite}");
}
