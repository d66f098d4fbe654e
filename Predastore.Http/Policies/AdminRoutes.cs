namespace Predastore.Http.Policies;

/// <summary>
/// The policy actions that each admin route needs, with MinIO's names where MinIO has one. A route in several rows needs all of
/// their actions. Only the root key can call a route that is in none.
/// </summary>
public static class AdminRoutes
{
    /// <summary>The route of <c>/_/status</c>.</summary>
    public const string Status = "status";

    /// <summary>Also needed for any change to an identity or policy that has admin permissions.</summary>
    public const string ManageAdministrators = "admin:ManageAdministrators";

    // An action, with its identity actions and its calls of mc. The routes of the admin API declare their actions themselves.
    private static readonly Row[] Table =
    [
        new("ServerInfo", Tier.Monitoring, Mc: "GET info"),
        new("StorageInfo", Tier.Monitoring),
        new("DataUsageInfo", Tier.Monitoring, Mc: "GET datausageinfo"),
        new("ServerTrace", Tier.Monitoring, Mc: "GET trace"),
        new("GetBucketQuota", Tier.Monitoring, Mc: "GET get-bucket-quota"),
        new("GetBucketTarget", Tier.Monitoring, Mc: "GET list-remote-targets"),
        new("SiteReplicationInfo", Tier.Monitoring),

        new("Heal", Tier.Operator),
        new("Decommission", Tier.Operator),
        new("ManageDisks", Tier.Operator),
        new("ManageNodes", Tier.Operator),
        new("ServerUpdate", Tier.Operator),
        new("ServiceRestart", Tier.Operator, Mc: "POST service"),
        new("ManageBackups", Tier.Operator),

        // The metadata has all identities, and the names, tags and user metadata of all objects.
        new("ExportBackup"),
        new("RestoreBackup"),
        new("Recover"),
        new("ConfigUpdate", Mc: "GET get-config-kv, PUT set-config-kv, DELETE del-config-kv, PUT config"),
        new("ManageCompression"),
        new("ManageMasterKeys"),
        new("KMSCreateKey", Identity: "CreateEncryptionKey", Mc: "POST kms/key/create"),
        new("KMSKeyStatus", Mc: "GET kms/key/status"),
        new("KMSListKeys", Identity: "ListEncryptionKeys", Mc: "GET kms/key/list"),
        new("KMSSetKeyStatus", Identity: "SetEncryptionKeyStatus"),
        new("SetBucketQuota", Mc: "PUT set-bucket-quota"),
        new("ManageRateLimits", Identity: "ListRequestLimits, SetAccountLimits, SetBucketLimits, SetUserLimits"),
        new("GetAuditTrail"),
        new("ExplainAccess"),
        new("ManageBucketAccess", Identity: "SetPublicAccess"),
        new("GetRewindLog"),
        new("RewindRestore"),
        new("ManageRewind"),
        new("Migrate"),
        new("DeleteMigrationSource"),
        new("ImportIAM", Mc: "PUT import-iam-v2"),
        new("ImportBucketMetadata", Mc: "PUT import-bucket-metadata"),
        new("SetBucketTarget", Mc: "PUT set-remote-target, DELETE remove-remote-target"),
        new("AcceptReplication"),
        new("ReplicationDiff"),
        new("ManageReplication"),
        new("SiteReplicationAdd"),
        new("SiteReplicationRemove"),
        new("SiteReplicationOperation"),

        new("ManageLdap"),
        new("ManageAdministrators", Identity: "DisableAdminPolicy, EnableAdminPolicy"),
        new("ManageAccounts", Identity: "CreateAccount, DeleteAccount"),
        new("ListUsers", Identity: "GetAccountSummary, ListAccountAliases, ListAccounts, ListAdministrators, ListUsers",
            Mc: "GET list-users"),
        new("GetUser", Mc: "GET user-info", Identity: """
            GetLoginProfile, GetUser, ListAttachedUserPolicies, ListGroupsForUser, ListMFADevices, ListSSHPublicKeys,
            ListServiceSpecificCredentials, ListSigningCertificates, ListUserPolicies, ListUserTags, ListVirtualMFADevices
            """),
        new("CreateUser", Identity: "AddUser, CreateUser, SetUser, TagUser, UntagUser, UpdateUser", Mc: "PUT add-user"),
        new("DeleteUser", Identity: "DeleteLoginProfile, DeleteUser, RemoveUser", Mc: "DELETE remove-user"),
        new("EnableUser", Identity: "SetUserStatus", Mc: "PUT set-user-status"),
        new("ListGroups", Identity: "ListGroups", Mc: "GET groups"),
        new("GetGroup", Identity: "GetGroup, ListAttachedGroupPolicies, ListGroupPolicies", Mc: "GET group"),
        new("AddUserToGroup", Identity: "AddGroup, AddUserToGroup, CreateGroup, UpdateGroup", Mc: "PUT update-group-members"),
        new("RemoveUserFromGroup", Identity: "DeleteGroup, RemoveGroup, RemoveUserFromGroup"),
        new("EnableGroup", Mc: "PUT set-group-status"),
        new("ListUserPolicies", Identity: "ListEntitiesForPolicy, ListPolicies",
            Mc: "GET list-canned-policies, GET idp/builtin/policy-entities, GET idp/ldap/policy-entities"),
        new("GetPolicy", Mc: "GET info-canned-policy", Identity: """
            GetGroupPolicy, GetPolicy, GetPolicyDocument, GetPolicyVersion, GetRolePolicy, GetUserPolicy, ListPolicyTags,
            ListPolicyVersions
            """),
        new("CreatePolicy", Mc: "PUT add-canned-policy", Identity: """
            CreatePolicy, CreatePolicyVersion, PutGroupPolicy, PutRolePolicy, PutUserPolicy, SetDefaultPolicyVersion, SetPolicy,
            TagPolicy, UntagPolicy
            """),
        new("DeletePolicy", Identity: "DeletePolicy, DeletePolicyVersion", Mc: "DELETE remove-canned-policy"),
        new("UpdatePolicyAssociation", Mc: """
            POST idp/builtin/policy/attach, POST idp/builtin/policy/detach, POST idp/ldap/policy/attach,
            POST idp/ldap/policy/detach
            """),
        new("AttachUserOrGroupPolicy", Mc: "PUT set-user-or-group-policy", Identity: """
            AllowGroup, AttachGroupPolicy, AttachRolePolicy, AttachUserPolicy, DeleteGroupPolicy, DeleteRolePermissionsBoundary,
            DeleteRolePolicy, DeleteUserPermissionsBoundary, DeleteUserPolicy, DetachGroupPolicy, DetachRolePolicy,
            DetachUserPolicy, GrantRights, PutGroupPolicy, PutRolePermissionsBoundary, PutRolePolicy, PutUserPermissionsBoundary,
            PutUserPolicy, RevokePolicy, SetUser
            """),
        new("ListServiceAccounts", Identity: "FindAccessKey, GetAccessKeyLastUsed, ListAccessKeys, ListKeysToReview", Mc: """
            GET list-service-accounts, GET info-service-account, GET list-access-keys-bulk, GET info-access-key,
            GET idp/ldap/list-access-keys, GET idp/ldap/list-access-keys-bulk
            """),
        new("CreateServiceAccount", Identity: "AddKey, CreateAccessKey, ImportAccessKey",
            Mc: "PUT add-service-account, PUT idp/ldap/add-service-account"),
        new("UpdateServiceAccount", Identity: "ImportAccessKey, SetKeyStatus, UpdateAccessKey",
            Mc: "POST update-service-account"),
        new("RemoveServiceAccount", Identity: "DeleteAccessKey, EndSessions, RemoveKey", Mc: "DELETE delete-service-account"),
        new("ListRoles", Identity: """
            GetOpenIDConnectProvider, GetRole, ListAttachedRolePolicies, ListInstanceProfilesForRole,
            ListOpenIDConnectProviderTags, ListOpenIDConnectProviders, ListRolePolicies, ListRoleTags, ListRoles
            """),
        new("ManageRoles", Identity: """
            AddClientIDToOpenIDConnectProvider, AllowGroup, CreateOpenIDConnectProvider, CreateRole, DeleteOpenIDConnectProvider,
            DeleteRole, DisallowGroup, RemoveClientIDFromOpenIDConnectProvider, TagOpenIDConnectProvider, TagRole,
            UntagOpenIDConnectProvider, UntagRole, UpdateAssumeRolePolicy, UpdateOpenIDConnectProviderCa,
            UpdateOpenIDConnectProviderThumbprint, UpdateRole, UpdateRoleDescription
            """),
    ];

    /// <summary>The weakest built-in policy that allows an action.</summary>
    public enum Tier
    {
        Monitoring,
        Operator,
        Administrator,
    }

    /// <summary>The actions of each route.</summary>
    public static ILookup<string, string> All => field ??= OfContracts().Prepend((Route: Status, Action: "admin:ServerInfo"))
        .Concat(Table.SelectMany(row => row.Routes, (row, route) => (Route: route, row.Action)))
        .ToLookup(one => one.Route, one => one.Action);

    /// <summary>The contracts are in a higher layer, which passes their permissions in when the assembly is loaded.</summary>
    internal static Func<IEnumerable<(string Route, string Action)>> OfContracts { private get; set; } = null!;

    /// <summary>Routes that <c>rewind:Restore</c> also opens. Their handlers check the bucket.</summary>
    public static IReadOnlyList<string> OfTeams { get; } =
        ["rewind/cancel", "rewind/incidents", "rewind/log", "rewind/plan", "rewind/progress", "rewind/restore", "rewind/status"];

    /// <summary>Routes that users may call for their own keys, unless denied. The handlers check the owner.</summary>
    public static IReadOnlyList<string> OfOwnKeys { get; } = [.. new Row("", Mc: """
        PUT add-service-account, GET list-service-accounts, GET info-service-account, GET list-access-keys-bulk,
        GET info-access-key, DELETE delete-service-account, PUT idp/ldap/add-service-account, GET idp/ldap/list-access-keys,
        GET idp/ldap/list-access-keys-bulk
        """).Routes];

    /// <summary>The actions that change users, groups, roles, policies and keys. The changed rows decide among them.</summary>
    public static IReadOnlyList<string> OfEffects { get; } = [.. """
        CreateUser DeleteUser EnableUser AddUserToGroup RemoveUserFromGroup EnableGroup CreatePolicy DeletePolicy ManageRoles
        UpdatePolicyAssociation AttachUserOrGroupPolicy CreateServiceAccount UpdateServiceAccount RemoveServiceAccount
        """.Split([' ', '\n']).Select(name => ScopedActions.Admin + name)];

    /// <summary>Routes whose request names an identity action, which then decides.</summary>
    public static IReadOnlyList<string> OfIdentityCalls { get; } = ["identity/change", "identity/read"];

    public static IEnumerable<string> Actions => ActionsOf(Tier.Administrator);

    public static IEnumerable<string> ActionsOf(Tier tier) => Table.Where(row => row.From <= tier).Select(row => row.Action);

    /// <summary>The actions that each open a route of mc in place of its own action, as in MinIO.</summary>
    public static IReadOnlyList<string> AlternativesTo(string route) => route switch
    {
        "mc POST idp/builtin/policy/attach" or "mc POST idp/builtin/policy/detach" => ["admin:AttachUserOrGroupPolicy"],
        "mc GET idp/builtin/policy-entities" or "mc GET idp/ldap/policy-entities" => ["admin:ListGroups", "admin:ListUsers"],
        _ => [],
    };

    /// <summary>The route of an identity action, such as <c>AddUser</c>.</summary>
    public static string OfIdentity(string action) => $"identity {action}";

    /// <summary>The route of a call of mc, such as <c>PUT add-user</c>.</summary>
    public static string OfMc(string call) => $"mc {call}";

    private sealed record Row(string Name, Tier From = Tier.Administrator, string Identity = "", string Mc = "")
    {
        public string Action => ScopedActions.Admin + Name;

        public IEnumerable<string> Routes => [.. Split(Identity).Select(OfIdentity), .. Split(Mc).Select(OfMc)];

        private static string[] Split(string list)
            => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }
}
