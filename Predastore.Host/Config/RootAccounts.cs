using Predastore.Http.Auth;

namespace Predastore.Host.Config;

/// <summary>
/// The root keys that a node accepts. <c>[s3] revoked_root_keys</c> exists because the <c>[[auth]]</c> entries outlive the last
/// cluster file. The first admin key is replaced instead, so that no setting locks everybody out.
/// </summary>
internal static class RootAccounts
{
    public static FixedAccounts Of(ClusterFile file) => new(
        file.Auths.Select(auth => new AccessKey(
            auth.AccessKeyId, auth.SecretAccessKey,
            new Account(auth.AccountId, auth.DisplayName, auth.CanonicalId, auth.Email, auth.IsAdmin))),
        file.S3.RevokedRootKeys.Intersect(Revocable(file)));

    public static IEnumerable<string> WarningsOf(ClusterFile file) => file.S3.RevokedRootKeys.Except(Revocable(file)).Select(
        id => $"[s3] revoked_root_keys has no effect on '{id}', which is the first admin key or not a root key; "
            + "correct the ID, or replace or delete that key");

    private static IEnumerable<string> Revocable(ClusterFile file)
        => file.Auths.Except([file.Auths.First(auth => auth.IsAdmin)]).Select(auth => auth.AccessKeyId);
}
