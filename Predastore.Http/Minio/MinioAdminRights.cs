using System.IO.Enumeration;
using Predastore.Http.Policies;

namespace Predastore.Http.Minio;

/// <summary>
/// Translates what a statement says about administration. Predastore has admin actions that MinIO lacks, and many of them could
/// get around a Deny: a backup exports the users, for example. So a Deny of any of MinIO's admin actions denies all of those too.
/// </summary>
internal static class MinioAdminRights
{
    public const string All = "admin:*";

    public const string NotForRootKeys = "A service account of the root user has no admin permissions in Predastore. "
        + "For admin calls, attach a policy to a user, and use that user's key";

    // MinIO checks the first action for both changes.
    private const string AddMember = "admin:AddUserToGroup", RemoveMember = "admin:RemoveUserFromGroup";

    private static readonly Dictionary<string, string> OfKms = new()
    {
        ["kms:CreateKey"] = "admin:KMSCreateKey",
        ["kms:KeyStatus"] = "admin:KMSKeyStatus",
        ["kms:ListKeys"] = "admin:KMSListKeys",
    };

    private static readonly string[] OfMinio = [.. """
        AddUserToGroup AttachUserOrGroupPolicy BandwidthMonitor CancelBatchJob ConfigUpdate ConsoleLog CreatePolicy
        CreateServiceAccount CreateUser DataUsageInfo Decommission DeletePolicy DeleteUser DescribeBatchJob DisableGroup
        DisableUser EnableGroup EnableUser ExportBucketMetadata ExportIAM ForceUnlock GenerateBatchJob GetBucketQuota
        GetBucketTarget GetGroup GetPolicy GetUser Heal ImportBucketMetadata ImportIAM InspectData KMSCreateKey KMSKeyStatus
        LicenseInfo ListBatchJobs ListGroups ListServiceAccounts ListTemporaryAccounts ListTier ListUserPolicies ListUsers OBDInfo
        Profiling Prometheus Rebalance RemoveServiceAccount RemoveUserFromGroup ReplicationDiff ServerInfo ServerTrace
        ServerUpdate ServiceFreeze ServiceRestart ServiceStop SetBucketQuota SetBucketTarget SetTier SiteReplicationAdd
        SiteReplicationDisable SiteReplicationInfo SiteReplicationOperation SiteReplicationRemove SiteReplicationResync
        StartBatchJob StorageInfo TopLocksInfo UpdatePolicyAssociation UpdateServiceAccount
        """.Split([' ', '\n']).Select(name => ScopedActions.Admin + name)];

    /// <summary>True for a pattern that begins with <c>admin:</c> or <c>kms:</c>.</summary>
    public static bool IsAdmin(string pattern) => ScopedActions.IsAdmin(pattern) || IsKms(pattern);

    /// <summary>True for a pattern that matches no admin action of either store.</summary>
    public static bool IsUnknown(string pattern)
        => ScopedActions.IsAdmin(pattern) && !OfMinio.Concat(AdminRoutes.Actions).Any(action => Matches([pattern], action));

    /// <summary>True if a statement applies to MinIO's admin actions without naming them.</summary>
    public static bool IsImplied(MinioRights named) => named.HasNotActions
        ? !named.Actions.Contains(All) && !named.Actions.Contains("*") && CoversServer(named)
        : named.Actions.Contains("*");

    /// <summary>The admin actions that an Allow names; null for none. MinIO ignores their Resource.</summary>
    /// <param name="named">The statement.</param>
    /// <param name="allowsAll">True if another statement already allows every admin action.</param>
    /// <exception cref="FormatException">It cannot be translated.</exception>
    public static MinioRights? OfAllow(MinioRights named, bool allowsAll)
    {
        string[] patterns = [.. named.Actions.Where(IsAdmin)
            .Where(pattern => pattern != RemoveMember || Matches(named.Actions, AddMember))];
        if (named.HasNotActions || patterns.Length == 0)
            return null;
        bool coversAllKeys = named.Resources.Count == 0 || named.Resources.Any(resource => NameIn(resource) == "*");
        if (patterns.Any(IsKms) && (named.HasNotResources || !coversAllKeys))
            throw new FormatException("Predastore cannot limit kms: actions to some keys");
        if (!allowsAll && Matches(patterns, AddMember) && !Matches(patterns, RemoveMember))
            patterns = [.. patterns, RemoveMember];
        return Create(allows: true, allowsAll ? patterns : patterns.Union(KmsActionsOf(action => Matches(patterns, action))));
    }

    /// <summary>The admin actions that a Deny must deny besides those of its other parts; null for none.</summary>
    public static MinioRights? OfDeny(MinioRights named, IReadOnlyList<MinioRights> otherParts)
    {
        if (named.HasNotActions && !CoversServer(named))
            return null;
        string[] patterns = named.HasNotActions ? [] : [.. named.Actions.Where(IsAdmin)];
        List<string> denied = [.. AdminRoutes.Actions.Where(Denies), .. KmsActionsOf(Denies)];
        if (OfMinio.Concat(OfKms.Keys).Any(Denies))
            denied.AddRange(AdminRoutes.Actions.Except(OfMinio).Except(OfKms.Values));
        if (Denies(AddMember))
            denied.Add(RemoveMember);
        string[] missing = [.. denied.Distinct()
            .Where(action => !Matches(patterns, action) && !otherParts.Any(part => AppliesInPredastore(part, action)))];
        if (missing.Length == AdminRoutes.Actions.Count())
            missing = [All];
        return patterns.Length + missing.Length == 0 ? null : Create(allows: false, [.. patterns, .. missing]);

        bool Denies(string action) => Matches(named.Actions, action) != named.HasNotActions;
    }

    private static MinioRights Create(bool allows, IEnumerable<string> actions)
        => new(allows, HasNotActions: false, HasNotResources: false, [.. actions], [allows ? S3Arn.Everything : "*"]);

    private static IEnumerable<string> KmsActionsOf(Func<string, bool> isNamed)
        => OfKms.Where(pair => isNamed(pair.Key)).Select(pair => pair.Value);

    private static bool AppliesInPredastore(MinioRights deny, string action)
        => Matches(deny.Actions, action) != deny.HasNotActions
            && deny.Resources.Any(resource => resource is "*" or S3Arn.Everything) != deny.HasNotResources;

    // MinIO gives an admin request the resource "/".
    private static bool CoversServer(MinioRights named)
        => named.Resources.Count == 0 || Matches(named.Resources.Select(NameIn), "/") != named.HasNotResources;

    private static string NameIn(string resource) => resource.Split(":::", 2)[^1];

    private static bool IsKms(string pattern) => pattern.StartsWith("kms:", StringComparison.OrdinalIgnoreCase);

    private static bool Matches(IEnumerable<string> patterns, string name)
        => patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name));
}
