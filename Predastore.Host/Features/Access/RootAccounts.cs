using Predastore.Host.Config;
using Predastore.Http.Auth;

namespace Predastore.Host.Features.Access;

/// <summary>
/// The root keys that a node accepts. <c>[s3] revoked_root_keys</c> exists because the <c>[[auth]]</c> entries outlive the last
/// cluster file. The first admin key is replaced instead, so that no setting locks everybody out.
/// </summary>
internal static class RootAccounts
{
    public static FixedAccounts Of(IReadOnlyList<AuthEntry> auths, SettingValues settings) => new(
        auths.Select(auth => new AccessKey(
            auth.AccessKeyId, auth.SecretAccessKey,
            new Account(auth.AccountId, auth.DisplayName, auth.CanonicalId, auth.Email, auth.IsAdmin))),
        settings.Of(NodeSetting.RevokedRootKeys).Intersect(Revocable(auths)), settings.Of(NodeSetting.RootAccess));

    public static IEnumerable<string> WarningsOf(IReadOnlyList<AuthEntry> auths, SettingValues settings)
        => settings.Of(NodeSetting.RevokedRootKeys).Except(Revocable(auths)).Select(
            id => $"[s3] revoked_root_keys has no effect on '{id}', which is the first admin key or not a root key; "
                + "correct the ID, or replace or delete that key");

    private static IEnumerable<string> Revocable(IReadOnlyList<AuthEntry> auths)
        => auths.Except([auths.First(auth => auth.IsAdmin)]).Select(auth => auth.AccessKeyId);
}
