using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Sites;
using Predastore.Testing;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Ldap.LdapClient;

namespace Predastore.Cluster.Tests.Ldap;

public sealed class LdapStandbySpecs(ITestOutputHelper output)
{
    [Fact]
    public Task Standby_should_sign_known_users_in_and_take_over_the_sync()
        => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
        {
            using Slapd ldap = await Slapd.StartAsync();
            (Site primary, Site standby) = (sites.Here, sites.There);
            string password = primary.Cluster.Files["password"];
            await File.WriteAllTextAsync(password, Slapd.AdminPassword);
            await primary.BucketAsync(Bucket);
            await primary.AdminAsync(
                $"ldap set --url {ldap.Url} {Searches} --bind-dn {Slapd.Admin}",
                "--ca-file", ldap.CaFile, "--bind-password-file", password);
            await primary.AdminAsync($"policy grant --group ldap:{Slapd.Developers} --may-read {Bucket}");
            Assert.NotNull((await SignInAtAsync(primary, "alice")).Session);
            await sites.JoinAsync();

            AmazonS3Client alice = standby.Cluster.Client(credentials: (await SignInAtAsync(standby, "alice")).Session);
            Assert.True(await CanListAsync());
            Assert.Contains("Sign in at the primary", (await SignInAtAsync(standby, "bob"))["Message"]);

            await primary.KillAsync();
            ldap.Remove(Slapd.DnOf("alice"));
            await standby.AdminAsync("site promote --yes");
            await Wait.UntilAsync(async () => !await CanListAsync(), Site.Limit, "alice is revoked");
            Assert.NotNull((await SignInAtAsync(standby, "bob")).Session);

            Task<bool> CanListAsync() => IsAllowedAsync(alice.ListObjectsV2Async(new() { BucketName = Bucket }));
        });

    private static Task<SignIn> SignInAtAsync(Site site, string user) => SignInAsync(site.Cluster.Http(), site.Address, user);
}
