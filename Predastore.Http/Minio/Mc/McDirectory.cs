using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Minio.Mc;

/// <summary>mc names a directory user by DN or login name, and a directory group by DN.</summary>
internal static class McDirectory
{
    public static string NameOf(IdentityRow row) => row.Directory?.Dn ?? row.Name;

    public static bool HasName(IdentityRow row, string name) => row.Name == name || (row.Directory is not null
        && (DistinguishedName.Normalize(name) is { } dn
            ? DistinguishedName.Fold(dn) == DistinguishedName.Fold(row.Directory.Dn)
            : row.Directory.Login.Equals(name, StringComparison.OrdinalIgnoreCase)));

    /// <summary>The stored row of a DN; null for any other name.</summary>
    public static async Task<IdentityRow?> PeekAsync(IamCall call, IdentityType kind, string name)
        => DistinguishedName.Normalize(name) is null ? null : await DirectoryRows.FindAsync(call, kind, name);

    /// <summary>Finds a user or group for a call that reads or revokes. That also works while the directory is offline.</summary>
    public static async Task<IdentityRow> FindAsync(IamCall call, IdentityType kind, string name)
        => await DirectoryRows.FindAsync(call, kind, name) ?? await ResolveAsync(call.In(call.Account), kind, name);

    /// <summary>Finds a user or group for a call that grants access, and adds its row. The directory must have it now.</summary>
    public static async Task<IdentityRow> ResolveAsync(IamCall call, IdentityType kind, string name)
    {
        try
        {
            return await DirectoryRows.ResolveAsync(call, kind, name);
        }
        catch (IamError error) when (error.Code == "NoSuchEntity")
        {
            throw new IamError(
                kind == IdentityType.IdentityUser ? "XMinioAdminNoSuchUser" : "XMinioAdminNoSuchGroup", error.Status,
                $"The specified {Arns.NameOf(kind)} does not exist. {error.Message}");
        }
    }

    /// <summary>True if a call that takes both kinds of names must look this one up in the directory.</summary>
    public static async Task<bool> IsMeantAsync(IamCall call, IdentityType kind, string name)
        => await call.PeekAsync(kind, name) is null
            && (await LdapProvider.FindAsync(call.Gate.Store, call.Cancel))?.Ldap.Account == call.Account;
}
