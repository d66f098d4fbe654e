using System.Globalization;
using System.Net;
using Amazon.Runtime;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using static Predastore.Cluster.Tests.Ldap.LdapClient;

namespace Predastore.Cluster.Tests.Ldap;

public sealed class LdapSignInSpecs : SlapdSpecs
{
    private const string Wrong = "The user name or the password is wrong.";

    [SkippableFact]
    public async Task Directory_user_should_sign_in_and_get_exactly_the_mapped_permissions()
    {
        await UseSdkAsync();
        await LimitSessionAsync();
        await UseVariablesAsync();
        await EditDirectoryRowsAsync();
        await AdministerAsync();
        await UseUnusualNameAsync();
        await RefuseBadSignInsAsync();

        Assert.Equal(0, await Store.Process.TerminateAsync());
        Assert.Matches(
            $"(?m)^(?=.*AssumeRoleWithLDAPIdentity).*ldap:{Slapd.DnOf("alice")}", File.ReadAllText(Store["audit.log"]));
        Assert.All(["audit.log", "access.log", "1.log"], log => Assert.DoesNotContain("-secret", File.ReadAllText(Store[log])));
    }

    [Fact]
    public async Task Configuration_should_verify_TLS_and_name_the_step_that_fails()
    {
        string tls = $"--url ldaps://127.0.0.1:{Ldap.TlsPort}", ca = $"--ca-file {Ldap.CaFile}";
        Ldap.Modify(
            $"dn: ou=far,{Slapd.Suffix}\nobjectClass: referral\nobjectClass: extensibleObject\nref: {Ldap.Url}/{Slapd.People}");
        (string Flags, string Error)[] faults =
        [
            ($"{tls} {Searches}", "'TLS' failed: its certificate is not trusted"),
            ($"--url {Ldap.Url} {Searches}", "'TLS' failed: its certificate is not trusted"),
            ($"--url ldaps://localhost:{Ldap.TlsPort} {ca} {Searches}", "does not match its host name"),
            ($"--url ldap://127.0.0.1:{Ldap.TlsPort} {ca} {Searches}", "'TLS' failed"),
            ($"--url ldap://{Store.Host}:{Ldap.Port} {Searches}", "'connect' failed"),
            ($"{tls} {ca} {Searches.Replace("ou=people", "ou=none")}", "'user search' failed: the base DN"),
            ($"{tls} {ca} {Searches.Replace("ou=people", "ou=far")}", "referrals are not followed"),
            ($"{tls} {ca} {Searches.Replace("(member=%d)", "(%d)")}", "'group search' failed"),
        ];
        foreach ((string flags, string error) in faults)
            Assert.Contains(error, await SetAsync(flags, Refused));
        Assert.Contains(
            "never reused", await AdminAsync($"ldap set {tls} {ca} --bind-dn {Slapd.Admin} {Searches}", Refused));

        foreach (string flags in (string[])[$"{tls} --tls unverified", $"--url {Ldap.Url} {ca}", $"{tls} {ca}"])
        {
            await SetAsync($"{flags} {Searches}");
            Assert.True(await Store.CanWriteAsync((await Store.SignInAsync("alice")).Session));
        }

        Assert.Matches($"(?s)ok +TLS.*group +{Slapd.Developers}", await AdminAsync("ldap test --user alice"));
        Assert.Contains("0 entries match", await AdminAsync("ldap test --user nobody", Refused));
        Assert.DoesNotContain("secret", await AdminAsync("ldap show --json"));
        Assert.DoesNotContain("LDAP", await AdminAsync("provider list --json"));

        await AdminAsync($"ldap set {tls} {ca} {Searches}");
        Assert.Equal(HttpStatusCode.OK, (await Store.SignInAsync("alice")).Status);
        Assert.Equal(Wrong, (await Store.SignInAsync("alice", "wrong"))["Message"]);

        AWSCredentials key = await Store.AddKeyAsync("ldap:alice");
        await AdminAsync("ldap remove");
        Assert.False(await Store.CanWriteAsync(key));
        Assert.Contains("not configured", (await Store.SignInAsync("alice"))["Message"]);
        Assert.Matches("(?s)SyncLdapUser.*RemoveLdap.*SetLdap", await AdminAsync("audit --json"));

        // The variables apply again at the next start.
        await Store.Process.KillAsync();
        await Store.StartAsync(Store["data"], "--config", Store["settings.toml"]);
        await Poll.UntilAsync(() => Store.CanWriteAsync(key), OneServer.Limit);
    }

    private static string PolicyOf(string effect, string keys, string condition = "") => $$"""
        {"Version": "2012-10-17", "Statement": {{{condition}}
         "Effect": "{{effect}}", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::team/{{keys}}" } }
        """;

    private async Task UseSdkAsync()
    {
        string script = Path.Combine(AppContext.BaseDirectory, "Clients", "minio_ldap.py");
        (int code, string output) = await ClientSpecs.RunAsync(
            OtherStore.Program("minio-python"), [script, Store.Url, "alice", "alice-secret", Bucket], Store[""], []);
        Assert.Equal((0, "hello"), (code, output.Trim()));
        Assert.Contains(Slapd.Developers, await AdminAsync(
            "access explain --user ldap:alice --action s3:PutObject --resource arn:aws:s3:::team/k --json"));

        SignIn[] burst = await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => Store.SignInAsync("bob")));
        Assert.All(burst, one => Assert.Equal(HttpStatusCode.OK, one.Status));
    }

    private async Task LimitSessionAsync()
    {
        SignIn limited = await Store.SignInAsync("alice", null, ("Policy", PolicyOf("Allow", "a")), ("DurationSeconds", "900"));
        Assert.True(await Store.CanWriteAsync(limited.Session, "a"));
        Assert.False(await Store.CanWriteAsync(limited.Session, "b"));
        DateTimeOffset expires = DateTimeOffset.Parse(limited["Expiration"], CultureInfo.InvariantCulture);
        Assert.InRange((expires - DateTimeOffset.UtcNow).TotalSeconds, 600, 900);
    }

    private async Task UseVariablesAsync()
    {
        Assert.Contains("No policy", (await Store.SignInAsync("carol"))["Message"]);
        Assert.DoesNotContain("carol", await AdminAsync("user list --json"));
        await GrantAsync("--user ldap:carol", "home", PolicyOf("Allow", "${ldap:username}/${aws:username}", $$"""
            "Condition": {"ForAnyValue:StringEquals":
              {"ldap:groups": "cn=admins,{{Slapd.Groups}}", "ldap:user": "{{Slapd.DnOf("carol")}}"} },
            """));
        AWSCredentials carol = (await Store.SignInAsync("CAROL", "carol-secret")).Session;
        Assert.True(await Store.CanWriteAsync(carol, "carol/carol"));
        Assert.False(await Store.CanWriteAsync(carol, "CAROL/CAROL"));

        // The first policy of a group reaches a session that exists, without a sync.
        await GrantAsync($"--group ldap:cn=admins,{Slapd.Groups}", "stop", PolicyOf("Deny", "*"));
        Assert.False(await Store.CanWriteAsync(carol, "carol/carol"));
        await AdminAsync($"group remove --name ldap:cn=admins,{Slapd.Groups}");
        Assert.True(await Store.CanWriteAsync(carol, "carol/carol"));

        await AdminAsync("user add --name dave");
        await GrantAsync("--user ldap:dave", "own", PolicyOf("Allow", "${aws:username}"));
        Assert.False(await Store.CanWriteAsync((await Store.SignInAsync("dave")).Session, "dave"));
        Assert.False(await Store.CanWriteAsync(await Store.AddKeyAsync("dave"), "dave"));
        Assert.Contains("LDAP user with the login name", await AdminAsync("user add --name Carol", Refused));
    }

    private async Task EditDirectoryRowsAsync()
    {
        foreach (string change in (string[])["join --user dave", "join --user ldap:dave", "leave --user ldap:alice"])
            Assert.Contains(
                "only in the directory", await AdminAsync($"group {change} --name ldap:{Slapd.Developers}", Refused));
        Assert.Contains("has no group", await Store.TypeAsync(
            $"admin policy grant --group ldap:cn=typo,{Slapd.Groups} --may-read team", exit: null));
    }

    private async Task AdministerAsync()
    {
        await AdminAsync("policy grant --user ldap:carol --policy ClusterAdministrator");
        await GrantAsync("--user dave", "helpdesk", """
            {"Statement": {"Effect": "Allow", "Action": ["admin:AttachUserOrGroupPolicy", "admin:ManageLdap"], "Resource": "*"} }
            """);
        Assert.Contains("Known users", await AsAsync("ldap:carol", "ldap show"));
        Assert.Contains("ManageAdministrators", await AsAsync("dave", "ldap remove"));
        Assert.Contains("ManageAdministrators", await AsAsync("dave", "ldap sync --accept-new-ids"));
        Assert.Contains(
            "applies to an administrator",
            await AsAsync("dave", $"policy grant --group ldap:cn=admins,{Slapd.Groups} --policy stop"));

        async Task<string> AsAsync(string user, string line)
        {
            ImmutableCredentials key = await (await Store.AddKeyAsync(user)).GetCredentialsAsync();
            (Store.Variables["MINIO_ROOT_USER"], Store.Variables["MINIO_ROOT_PASSWORD"]) = (key.AccessKey, key.SecretKey);
            string said = await Store.TypeAsync($"admin {line}", exit: null);
            (Store.Variables["MINIO_ROOT_USER"], Store.Variables["MINIO_ROOT_PASSWORD"]) = (OneServer.User, OneServer.Password);
            return said;
        }
    }

    private async Task UseUnusualNameAsync()
    {
        const string Dn = $"cn=Jö\\, R/D (*) %s,{Slapd.People}", Login = "jö(*)%d", Password = "pässwörd &+=-secret";
        Ldap.AddUser(Dn, Login, Password);
        Ldap.Change(Slapd.Developers, "add", "member", Dn);
        AWSCredentials session = (await Store.SignInAsync(Login, Password)).Session;
        Assert.Contains("Changed: 0", await AdminAsync("ldap sync"));
        Assert.True(await Store.CanWriteAsync(session));
    }

    private async Task RefuseBadSignInsAsync()
    {
        Assert.Contains("LDAPPassword", (await Store.SignInAsync("alice", ""))["Message"]);
        Ldap.AddUser($"cn=twin,{Slapd.People}", "dave", "dave-secret");
        (string, string)[] refused =
        [
            ("alice", "wrong"), ("alice", "\0"), ("nobody", "wrong"), ("ali*", "alice-secret"), ("alice\0", "alice-secret"),
            ("alice)(uid=*", "alice-secret"), ("dave", "dave-secret"),

            // slapd takes full-width letters for the same name. After five failures the right password is refused too.
            ("ｂob", "1"), ("bｏb", "2"), ("boｂ", "3"), ("BOB", "4"), ("Bob", "5"), ("bob", "bob-secret"),
            .. Enumerable.Repeat(("nobody", "wrong"), 4),
        ];
        foreach ((string user, string password) in refused)
            Assert.Equal(Wrong, (await Store.SignInAsync(user, password))["Message"]);
        Assert.Equal(HttpStatusCode.TooManyRequests, (await Store.SignInAsync("NOBODY")).Status);
        Assert.Equal(HttpStatusCode.OK, (await Store.SignInAsync("alice")).Status);

        SignIn[] others = await Task.WhenAll(Enumerable.Range(0, 60).Select(number => Store.SignInAsync($"user{number}")));
        Assert.Contains(others, one => one.Status == HttpStatusCode.TooManyRequests);
    }

    private async Task GrantAsync(string holder, string name, string policy)
    {
        await File.WriteAllTextAsync(Store[name], policy);
        Assert.DoesNotContain("never", await AdminAsync($"policy set --name {name} --file {Store[name]}"));
        await AdminAsync($"policy grant {holder} --policy {name}");
    }
}
