using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Features.Access;
using Predastore.Http.Auth;
using Xunit;

namespace Predastore.Host.Tests.Config;

public sealed class RootAccountsSpecs
{
    [Fact]
    public void Shared_setting_should_revoke_a_root_key_and_keep_its_account_and_the_first_admin_key()
    {
        AuthEntry admin = ClusterFile.Parse(Sample.Three, "test.toml").Auths[0] with { AccessKeyId = "first" };
        var shared = new SharedSettings("[s3]\nrevoked_root_keys = ['leaked', 'first', 'typo']", "settings.toml", "1");
        AuthEntry[] auths = [admin, admin with { AccessKeyId = "kept" }, admin with { AccessKeyId = "leaked", AccountId = "2" }];

        FixedAccounts accounts = RootAccounts.Of(auths, shared.Values());

        Assert.Equal(["first", "kept"], auths.Select(auth => accounts.FindKey(auth.AccessKeyId)?.Id).OfType<string>());
        Assert.NotNull(accounts.FindAccount("2"));
        Assert.Equal(
            ["first", "typo"], RootAccounts.WarningsOf(auths, shared.Values()).Select(warning => warning.Split('\'')[1]));
    }
}
