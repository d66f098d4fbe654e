using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;

namespace Predastore.Host.Deployment.Definition;

/// <summary>The <c>[[auth]]</c> entries of the cluster files, on a host that has joined without such a file.</summary>
internal static class OfferedAccounts
{
    public static bool AreSame(IEnumerable<AuthEntry>? one, IEnumerable<AuthEntry>? other)
        => (one ?? []).ToHashSet().SetEquals(other ?? []);

    /// <summary>The entries on which the nodes with a file agree; null while they are being changed.</summary>
    public static IReadOnlyList<AuthEntry>? Common(IEnumerable<MemberReport> reports)
        => reports.Select(report => report.Accounts).Where(accounts => accounts is not null).ToArray() is [var first, ..] all
            && all.All(accounts => AreSame(accounts, first)) ? first : null;

    /// <summary>The keys that a host accepts. Its own root key counts only once no node has a file.</summary>
    public static IReadOnlyList<AuthEntry> InForce(IReadOnlyList<AuthEntry>? accounts, ClusterDefinition definition, RootKey root)
    {
        if (accounts is null || definition.HasFileNodes)
            return accounts ?? [StoreNote.AuthOf(root)];
        AuthEntry admin = accounts.First(auth => auth.IsAdmin);
        return [.. accounts.Where(auth => auth == admin || auth.AccessKeyId != root.Id)
            .Select(auth => auth == admin ? admin with { AccessKeyId = root.Id, SecretAccessKey = root.Secret } : auth)];
    }
}
