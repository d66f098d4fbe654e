using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// The names and ids of directory users and groups. A name is <c>ldap:</c> and the DN. IAM names have no colon, so no local user
/// can take it. The id of a group follows from its first DN, and a user lists it even while the group has no row. So the first
/// policy of a group reaches all members in the same commit, without the directory.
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

    /// <summary>A group takes the first of these ids that no earlier group of its DN still has.</summary>
    public static IEnumerable<string> GroupIds(string account, string dn) => Enumerable.Range(0, int.MaxValue)
        .Select(earlier => $"{(earlier > 0 ? $"{earlier}:" : "")}{account}/{DistinguishedName.Fold(dn)}")
        .Select(text => GroupIdPrefix + Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, GroupIdBytes));

    public static IAsyncEnumerable<IdentityRow> UsersAsync(IObjectStore store, string account, CancellationToken cancel)
        => ListAsync(store, account, IdentityType.IdentityUser, cancel);

    public static IAsyncEnumerable<IdentityRow> ListAsync(
        IObjectStore store, string account, IdentityType kind, CancellationToken cancel)
        => store.ListIdentitiesAsync(
            new ListIdentities { Account = account, Kind = kind, Prefix = Prefix, Limit = RowsAtOnce }, cancel);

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

        // A user lists one id for each DN, in the same order. No action both adds and removes a group of a directory user.
        if (row.Groups.Count(IsGroupId) != (row.Directory?.Groups.Count ?? 0))
            throw Unmodifiable("The members of an LDAP group can be changed only in the directory.");
    }

    public static IamError Unmodifiable(string message) => new("UnmodifiableEntity", 400, message);
}
