using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.PolicyRows;
using Predastore.Shards;

namespace Predastore.Http.Admin.Imports;

/// <summary>Tells who administers through an imported policy, or would after the opt-in.</summary>
internal static class AdminNotes
{
    public static string OfKey(ImportedKey key)
        => $"{key.User} has admin permissions in this store, and an import gives them to no key. "
            + $"If they are intended, run 's3d admin key add --user {ShellText.Word(key.User!)}'.";

    /// <summary>Null if the policy allows no admin action in either store.</summary>
    /// <param name="item">The policy of the source.</param>
    /// <param name="old">The policy of that name before the import; null if there was none.</param>
    /// <param name="outcome">What the import has done.</param>
    /// <param name="account">The account of the policy.</param>
    public static string? Of(ImportedPolicy item, IdentityRow? old, ImportOutcome outcome, string account)
    {
        string flags = $"--name {ShellText.Word(item.Name)} --account {account}", holders = item.Holders ?? "nobody";
        bool wasEnabled = old is not null && PolicyTexts.Default(old) is { Scope: PolicyScope.Cluster } stored
            && PolicyScopes.NeededBy(stored.Text) == PolicyScope.Cluster;
        if (wasEnabled && outcome != ImportOutcome.Replaced)
        {
            return $"Its admin actions are already enabled in this store, so the import gives them to: {holders}. "
                + $"To withdraw them from everybody, run 's3d admin policy disable-admin {flags}'.";
        }

        if (PolicyScopes.NeededBy(ByteString.CopyFromUtf8(item.Text)) != PolicyScope.Cluster)
            return wasEnabled ? "Its new document allows no admin action." : null;
        return $"Its admin actions {(wasEnabled ? "no longer have an" : "have no")} effect. To enable them, "
            + $"{(outcome == ImportOutcome.Differs ? "import it with --replace, and " : "")}"
            + $"run 's3d admin policy enable-admin {flags}'. Of the imported identities, that gives them to: {holders}.";
    }
}
