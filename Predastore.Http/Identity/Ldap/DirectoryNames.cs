using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// The names and ids of directory users and groups. A name is <c>ldap:</c> and the DN. IAM names have no colon, so no local user
/// can take it. The id of a group follows from its DN, and a user lists it even while the group has no row. So the first policy
/// of a group reaches all members in the same commit, without the directory.
/// </summary>
internal static class DirectoryNames
{
    public const string Prefix = "ldap:", Path = "/ldap/";

    // Random ids have no zero.
    private const string GroupIdPrefix = "AGPA0";
    private const int GroupIdBytes = 16, RowsAtOnce = 50;

    public static bool IsName(string name) => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);

    public static bool HasDn(string name) => IsName(name) && DistinguishedName.Normalize(name[Prefix.Length..]) is not null;

    public static string Of(string dn) => Prefix + DistinguishedName.ForArn(dn);

    public static bool IsGroupId(string id) => id.StartsWith(GroupIdPrefix, StringComparison.Ordinal);

    public static string GroupId(string account, string dn) => GroupIdPrefix
        + Convert.ToHexString(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{account}/{DistinguishedName.Fold(dn)}")), 0, GroupIdBytes);

    public static IAsyncEnumerable<IdentityRow> UsersAsync(IObjectStore store, string account, CancellationToken cancel)
        => store.ListIdentitiesAsync(
            new ListIdentities { Account = account, Kind = IdentityType.IdentityUser, Prefix = Prefix, Limit = RowsAtOnce },
            cancel);

    /// <summary>The stored name for <c>ldap:LOGIN</c>, or for <c>ldap:DN</c> in any spelling. Other names stay.</summary>
    /// <exception cref="IamError">Several users have that login name.</exception>
    public static async Task<string> ResolveAsync(IObjectStore store, string account, string name, CancellationToken cancel)
    {
        if (!IsName(name) || name[Prefix.Length..] is not { Length: > 0 } given)
            return name;
        if (DistinguishedName.Normalize(given) is { } dn)
            return Of(dn);
        List<IdentityRow> users = await UsersAsync(store, account, cancel)
            .Where(user => user.Directory.Login.Equals(given, StringComparison.OrdinalIgnoreCase)).ToListAsync(cancel);
        return users.Count <= 1
            ? users.FirstOrDefault()?.Name ?? name
            : throw IamError.Invalid($"Several directory users have had the login name {given}. Specify one as {Prefix}DN.");
    }

    /// <summary>Refuses a row in which an action has changed what only the directory decides.</summary>
    /// <exception cref="IamError">UnmodifiableEntity.</exception>
    public static void RequireUnedited(IdentityRow row)
    {
        if (row.Directory is { } entry && (row.Path != Path || row.Name != Of(entry.Dn)))
            throw Unmodifiable("A user or group of the LDAP directory cannot be renamed.");
        if (!row.Groups.Where(IsGroupId).ToHashSet()
            .SetEquals(row.Directory?.Groups.Select(dn => GroupId(row.Account, dn)) ?? []))
            throw Unmodifiable("The members of an LDAP group can be changed only in the directory.");
    }

    public static IamError Unmodifiable(string message) => new("UnmodifiableEntity", 400, message);
}
