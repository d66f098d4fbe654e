using Predastore.Http.Auth;

namespace Predastore.Http.Requests.Rights;

/// <summary>Who may see the status of the cluster and manage it. No policy gives that right or takes it away.</summary>
internal static class AdminRights
{
    /// <summary>
    /// True for a key that the cluster file marks so. Stored keys, users and sessions of the same account never manage the
    /// cluster.
    /// </summary>
    public static bool Allows(AccessKey? key) => key is { Account.IsAdmin: true, ReadAt: ulong.MaxValue };
}
