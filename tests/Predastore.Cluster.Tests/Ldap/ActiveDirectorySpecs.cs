using System.Diagnostics;
using System.Net;
using Amazon.Runtime;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Ldap;

/// <summary>A real Samba domain controller, with the filters of the manual.</summary>
public sealed class ActiveDirectorySpecs : IDisposable
{
    private const string Domain = "dc=example,dc=test", Password = "User-secret1";
    private const string AddAnn = $"user add ann {Password} --given-name Änn --surname Smith";

    private readonly OneServer _server = new() { Variables = { ["S3D_BUCKETS"] = LdapClient.Bucket } };
    private Process? _samba;

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Member_of_a_nested_group_should_have_access_until_the_domain_withdraws_it()
    {
        await StartAsync();
        await SambaAsync(AddAnn, "group add Staff", "group add Team", "group addmembers Staff Team", "group addmembers Team ann");
        await _server.TypeAsync($"admin policy grant --group ldap:cn=staff,cn=users,{Domain} --may-write {LdapClient.Bucket}");
        AWSCredentials key = await _server.AddKeyAsync("ldap:ann");
        Assert.Equal(HttpStatusCode.BadRequest, (await _server.SignInAsync("ann", "wrong")).Status);
        (string, string)[] changes =
        [
            ("user disable ann", "user enable ann"),
            ("user setexpiry ann --days 0", "user setexpiry ann --noexpiry"),
            ("group removemembers Staff Team", "group addmembers Staff Team"),
        ];
        foreach ((string change, string undo) in changes)
        {
            AWSCredentials session = (await _server.SignInAsync("ANN", Password)).Session;
            Assert.True(await _server.CanWriteAsync(session) && await _server.CanWriteAsync(key), change);
            await SambaAsync(change);
            Assert.False(await _server.CanWriteAsync(session) || await _server.CanWriteAsync(key), change);
            await SambaAsync(undo);
        }

        // The policy follows the UUID of the group, and not its DN.
        await SambaAsync("group rename Staff --samaccountname Crew --force-new-cn Crew", "group add Staff");
        Assert.True(await _server.CanWriteAsync(key));
        await SambaAsync("group removemembers Crew Team", "group addmembers Staff Team");
        Assert.False(await _server.CanWriteAsync(key));
        await SambaAsync("group addmembers Crew Team");
        Assert.True(await _server.CanWriteAsync(key));

        await SambaAsync("user delete ann");
        Assert.False(await _server.CanWriteAsync(key));
        await SambaAsync(AddAnn, "group addmembers Team ann");
        Assert.Equal(HttpStatusCode.BadRequest, (await _server.SignInAsync("ann", Password)).Status);
        Assert.False(await _server.CanWriteAsync(key));
        await _server.TypeAsync("admin user remove --name ldap:ann");
        AWSCredentials newcomer = (await _server.SignInAsync("ann", Password)).Session;
        Assert.False(await _server.CanWriteAsync(key));

        _samba!.Kill(entireProcessTree: true);
        await _samba.WaitForExitAsync();
        await _server.TypeAsync("admin ldap sync", LdapClient.Refused);
        Assert.True(await _server.CanWriteAsync(newcomer));
    }

    public void Dispose()
    {
        _samba?.Kill(entireProcessTree: true);
        _samba?.WaitForExit();
        _samba?.Dispose();
        _server.Dispose();
    }

    private async Task StartAsync()
    {
        OtherStore.Program("samba-tool");
        await _server.StartAsync(_server["data"]);
        _samba = Process.Start("sh", [Path.Combine(AppContext.BaseDirectory, "samba.sh"), _server["samba"], _server.Host]);
        await File.WriteAllTextAsync(_server["password"], "Admin-secret1");
        string said = "", set = $"admin ldap set --url ldap://{_server.Host} --ca-file {_server["samba/ca.pem"]} "
            + $"--bind-dn Administrator@example.test --bind-password-file {_server["password"]} "
            + $"--user-base {Domain} --user-filter (&(objectCategory=person)(sAMAccountName=%s)) "
            + $"--group-base {Domain} --group-filter (&(objectClass=group)(member:1.2.840.113556.1.4.1941:=%d))";
        await Poll.UntilAsync(
            async () => _samba.HasExited || (said = await _server.TypeAsync(set, exit: null)).Contains("Known users"),
            TimeSpan.FromMinutes(3), () => said, TimeSpan.FromSeconds(1));
        Assert.False(_samba.HasExited, File.ReadAllText(_server["samba/provision.log"]));
    }

    private async Task SambaAsync(params string[] commands)
    {
        foreach (string command in commands)
        {
            string[] words = [.. command.Split(' '), "--configfile", _server["samba/etc/smb.conf"]];
            (int code, string output) = await ClientSpecs.RunAsync(OtherStore.Program("samba-tool"), words, _server[""], []);
            Assert.True(code == 0, output);
        }

        await _server.TypeAsync("admin ldap sync");
    }
}
