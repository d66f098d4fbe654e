using Predastore.Actors.Metadata;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.Settings;

namespace Predastore.Http.Iam;

/// <summary>
/// Derives the admin actions that a change needs from a row before and after it, so that no route is a way around another. A
/// difference that has no rule of its own needs the action that creates such a row.
/// </summary>
internal static class IdentityEffects
{
    public const string Attach = "admin:AttachUserOrGroupPolicy";

    /// <summary>The admin actions for one changed row.</summary>
    /// <param name="old">The stored row; null if it is new.</param>
    /// <param name="row">What it becomes; null if it is deleted.</param>
    /// <param name="isUser">True for a key that stands for its user: it has their name, or comes and goes with them.</param>
    public static IEnumerable<string> ActionsOf(IdentityRow? old, IdentityRow? row, bool isUser)
    {
        if (Equals(old, row))
            return [];
        IEnumerable<string> names = (row ?? old)!.Kind switch
        {
            IdentityType.IdentityKey => OfKey(old, row, isUser),
            IdentityType.IdentityUser => row is null ? ["DeleteUser"] : OfHolder(old, row, "CreateUser", "EnableUser"),
            IdentityType.IdentityGroup
                => row is null ? ["RemoveUserFromGroup"] : OfHolder(old, row, "AddUserToGroup", "EnableGroup"),
            IdentityType.IdentityRole => row is null ? ["ManageRoles"] : OfHolder(old, row, "ManageRoles", "ManageRoles"),
            IdentityType.IdentityPolicy => OfPolicy(old, row),
            IdentityType.IdentityProvider => [(row ?? old)!.Ldap is null ? "ManageRoles" : "ManageLdap"],
            IdentityType.IdentityAccount => ["ManageAccounts"],
            IdentityType.IdentitySettings => row is null ? ["ManageAccounts"] : OfSettings(old ?? new(), row),
            IdentityType.IdentityEncryptionKey => [old is null ? "KMSCreateKey" : "KMSSetKeyStatus"],
            IdentityType.IdentityImportRecord => ["ImportIAM"],
            _ => ["ManageAdministrators"],
        };
        return names.Select(name => ScopedActions.Admin + name);
    }

    private static IEnumerable<string> OfKey(IdentityRow? old, IdentityRow? key, bool isUser)
    {
        if (key is null)
            yield return isUser ? "DeleteUser" : "RemoveServiceAccount";
        else if (old is null || old.Owner != key.Owner)
            yield return isUser ? "CreateUser" : "CreateServiceAccount";
        else
        {
            // Marking a key as delegated only takes away, and follows from a change of its user.
            if (Differ(old, key,
                one => (one.Inactive, one.SessionsFromMs, one.Delegated, one.DisabledWith) = (false, 0, false, "")))
                yield return isUser ? "CreateUser" : "UpdateServiceAccount";
            if ((old.Inactive, old.SessionsFromMs) != (key.Inactive, key.SessionsFromMs))
                yield return isUser ? "EnableUser" : "UpdateServiceAccount";

            // Enabling a user does not bring back a key that was revoked.
            if (old is { Inactive: true, SessionsFromMs: not 0 } && !key.Inactive)
                yield return "UpdateServiceAccount";
        }
    }

    private static IEnumerable<string> OfHolder(IdentityRow? stored, IdentityRow row, string create, string enable)
    {
        // The directory creates its users and groups, names them and chooses their members. A row only records that.
        IdentityRow old = stored ?? new() { Inactive = row.Inactive, SessionsFromMs = row.SessionsFromMs };
        if (stored is null ? row.Directory is null : Differ(old, row, ClearRuled))
            yield return create;
        if (row.Groups.Except(old.Groups).Any(id => !DirectoryNames.IsGroupId(id)))
            yield return "AddUserToGroup";
        if (old.Groups.Except(row.Groups).Any(id => !DirectoryNames.IsGroupId(id)))
            yield return "RemoveUserFromGroup";
        if (row.Inline.Except(old.Inline).Any())
            yield return "CreatePolicy";
        if (!old.Policies.ToHashSet().SetEquals(row.Policies) || !old.Inline.ToHashSet().SetEquals(row.Inline)
            || old.Boundary != row.Boundary)
            yield return "AttachUserOrGroupPolicy";
        if (old.Inactive != row.Inactive)
            yield return enable;
        else if (old.SessionsFromMs != row.SessionsFromMs && Equals(old.Directory, row.Directory))
            yield return "RemoveServiceAccount";
        if (!old.Documents.Equals(row.Documents))
            yield return "ManageRateLimits";

        static void ClearRuled(IdentityRow one)
        {
            if (one.Directory is not null)
                (one.Name, one.Folded, one.Directory) = ("", "", null);
            (one.Boundary, one.Inactive, one.SessionsFromMs) = ("", false, 0);
            one.Groups.Clear();
            one.Policies.Clear();
            one.Inline.Clear();
            one.Documents.Clear();
        }
    }

    private static IEnumerable<string> OfPolicy(IdentityRow? old, IdentityRow? row)
    {
        if (old is null || row is null || Differ(old, row, one => one.Versions.Clear())
            || row.Versions.Any(version => !old.Versions.Any(one => (one.Number, one.Text) == (version.Number, version.Text))))
            return [row is null ? "DeletePolicy" : "CreatePolicy"];

        // With the same texts, only their scope has changed.
        return [row.Versions.Count < old.Versions.Count ? "DeletePolicy" : "ManageAdministrators"];
    }

    private static IEnumerable<string> OfSettings(IdentityRow old, IdentityRow row)
    {
        if (old.SessionsFromMs != row.SessionsFromMs)
            yield return "RemoveServiceAccount";
        foreach ((string name, _) in old.Documents.Except(row.Documents).Concat(row.Documents.Except(old.Documents)))
            yield return name == LimitsOf.Document ? "ManageRateLimits" : "ManageBucketAccess";
    }

    private static bool Differ(IdentityRow old, IdentityRow row, Action<IdentityRow> ignore)
    {
        (old, row) = (old.Clone(), row.Clone());
        ignore(old);
        ignore(row);
        return !old.Equals(row);
    }
}
