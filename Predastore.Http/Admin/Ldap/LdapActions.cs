using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Ldap;

/// <summary>Sign-in with LDAP or Active Directory.</summary>
public static class LdapActions
{
    public static readonly AdminContract<LdapChange, LdapState> Set = new(
        "ldap/set", AdminEffect.Changes, LdapJson.Default.LdapChange, LdapJson.Default.LdapState,
        "Test an LDAP configuration and store it. It replaces the whole previous one, including the bind password.")
    {
        Needs = ["admin:ManageLdap", "admin:ManageAdministrators"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            new("--url URL", "The server: ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS.", "configuration.url")
            { IsRequired = true },
            new("--tls verify|unverified|off",
                "Default: verify. With the others, passwords can be intercepted.", "configuration.tls")
            { RefusesEmpty = true },
            new("--ca-file FILE", "The CA of the server's certificate, as PEM.", "configuration.ca"),
            new("--bind-dn DN", "The read-only lookup account. Default: search anonymously.", "configuration.bindDn")
            { RefusesEmpty = true },
            new("--bind-password-file FILE", "A file with its password.", "bindPassword") { KeepsSpaces = true },
            new("--user-base DN...", "Search for users below this DN. Can be repeated.", "configuration.userBases")
            { IsRequired = true, RefusesEmpty = true },
            new("--user-filter FILTER", "Finds a user; %s is the login name.", "configuration.userFilter") { IsRequired = true },
            new("--group-base DN...", "Search for groups below this DN. Can be repeated.", "configuration.groupBases")
            { RefusesEmpty = true },
            new("--group-filter FILTER",
                "Finds a user's groups; %d is the user's DN, and %s the login name.", "configuration.groupFilter")
            { RefusesEmpty = true },
            new("--sync-interval TIME",
                "How often users are compared with the directory. Default: 5m.", "configuration.syncSeconds"),
            new("--skip-test", "Store the configuration without contacting the directory."),
        ],
        Examples = ["ldap set --url ldaps://ldap.example.org --user-base dc=example,dc=org --user-filter '(uid=%s)'"],
    };

    public static readonly AdminContract<NoArguments, LdapState> Show = new(
        "ldap/show", AdminEffect.Reads, LdapJson.Default.NoArguments, LdapJson.Default.LdapState,
        "Show the LDAP configuration, and the directory users who have lost access.")
    { Needs = ["admin:ManageLdap"], Examples = ["ldap show"] };

    public static readonly AdminContract<NoArguments, LdapSyncResult> Remove = new(
        "ldap/remove", AdminEffect.Changes, LdapJson.Default.NoArguments, LdapJson.Default.LdapSyncResult,
        "Remove the LDAP configuration. Directory users lose access; their keys and policies are kept.")
    { Needs = ["admin:ManageLdap", "admin:ManageAdministrators"], UnderLock = LockRule.Allowed, Examples = ["ldap remove"] };

    public static readonly AdminContract<LdapTest, LdapTestResult> Test = new(
        "ldap/test", AdminEffect.Reads, LdapJson.Default.LdapTest, LdapJson.Default.LdapTestResult,
        "Test the LDAP configuration from one node, and show which step fails.")
    {
        Needs = ["admin:ManageLdap"],
        Flags = [new("--user NAME", "Also look up this login name, and show its groups.") { RefusesEmpty = true }],
        Examples = ["ldap test --user alice"],
    };

    public static readonly AdminContract<LdapSyncRequest, LdapSyncResult> Sync = new(
        "ldap/sync", AdminEffect.Converges, LdapJson.Default.LdapSyncRequest, LdapJson.Default.LdapSyncResult,
        "Compare all directory users with the directory now.")
    {
        Needs = ["admin:ManageLdap"],
        UnderLock = LockRule.Allowed,
        Flags = [new("--accept-new-ids", "After the directory was rebuilt: take an entry with a new UUID for the same person.")],
        Examples = ["ldap sync"],
    };

    internal static AdminContract[] All => [Set, Show, Remove, Test, Sync];
}

/// <summary>A new LDAP configuration.</summary>
public sealed class LdapChange
{
    /// <summary>The server and its searches.</summary>
    public LdapConfiguration Configuration { get; set; } = new();

    /// <summary>The password of the lookup account.</summary>
    public string BindPassword { get; set; } = "";

    /// <summary>True to store the configuration without contacting the directory.</summary>
    public bool SkipTest { get; set; }
}

/// <summary>The stored LDAP configuration and users.</summary>
/// <param name="Configuration">Null if LDAP is not configured.</param>
/// <param name="Users">The number of directory users that the store knows.</param>
/// <param name="Revoked">Up to 1,000 users who have lost access, each with the reason.</param>
public sealed record LdapState(LdapConfiguration? Configuration, int Users, IReadOnlyList<string> Revoked);

/// <summary>What to test besides the connection and the searches.</summary>
/// <param name="User">A login name to look up.</param>
public sealed record LdapTest(string? User = null);

/// <summary>The result of an LDAP test.</summary>
/// <param name="Passed">The steps that succeeded, in order.</param>
/// <param name="FailedStep">Null if all steps succeeded.</param>
/// <param name="Error">Why that step failed.</param>
/// <param name="Dn">The DN of the user.</param>
/// <param name="Groups">The DNs of the user's groups.</param>
public sealed record LdapTestResult(
    IReadOnlyList<string> Passed, string? FailedStep, string? Error, string? Dn, IReadOnlyList<string> Groups);

/// <summary>Options of an LDAP sync.</summary>
/// <param name="AcceptNewIds">True if the directory was rebuilt, and an entry with a new UUID is still the same person.</param>
public sealed record LdapSyncRequest(bool AcceptNewIds = false);

/// <summary>The result of an LDAP sync.</summary>
/// <param name="Checked">The number of users who were compared.</param>
/// <param name="Changed">How many of them have changed.</param>
/// <param name="Error">Why some users could not be compared; null if all were. Those users keep their access.</param>
public sealed record LdapSyncResult(int Checked, int Changed, string? Error);

/// <summary>The JSON form of these, made without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(NoArguments))]
[JsonSerializable(typeof(LdapChange))]
[JsonSerializable(typeof(LdapState))]
[JsonSerializable(typeof(LdapTest))]
[JsonSerializable(typeof(LdapTestResult))]
[JsonSerializable(typeof(LdapSyncRequest))]
[JsonSerializable(typeof(LdapSyncResult))]
public sealed partial class LdapJson : JsonSerializerContext;
