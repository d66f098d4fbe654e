using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Minio.Mc;

/// <summary>Whose keys a call of mc is about. A caller without the admin action reaches only their own.</summary>
internal static class McKeyOwners
{
    /// <summary>After exactly this message, mc retries a listing of all keys with only the caller's.</summary>
    public const string Denied = "Access Denied.";

    /// <summary>The named owner, or else the caller. MinIO also names the caller and the root by their keys.</summary>
    public static async Task<IdentityRow> FindAsync(IamCall call, McCall asked, string? name, bool isForNewKey = false)
    {
        const IdentityType User = IdentityType.IdentityUser;
        if (string.IsNullOrEmpty(name) || name == call.Caller.Key!.Id || asked.IsSelfService)
            return await CallerAsync(call, asked, name == call.Caller.Key!.Id ? null : name);
        if (!asked.IsOfLdap && call.Gate.Identities.File.FindKey(name)?.Account.Id == call.Account)
            return Root(call);
        if (!asked.IsOfLdap && !await McDirectory.IsMeantAsync(call, User, name))
            return await McUsers.FindAsync(call, name);
        return await (isForNewKey ? McDirectory.ResolveAsync(call, User, name) : McDirectory.FindAsync(call, User, name));
    }

    /// <summary>The owners of a listing.</summary>
    public static async Task<List<IdentityRow>> ListAsync(IamCall call, McCall asked)
    {
        List<IdentityRow> owners = [];
        string[] names = asked.Parameters(asked.IsOfLdap ? "userDNs" : "users");
        foreach (string name in names)
            owners.Add(await FindAsync(call, asked, name));
        if (asked.Target["all"] != "true")
            return names.Length > 0 ? owners : [await FindAsync(call, asked, null)];
        if (asked.IsSelfService || !AdminRights.Allows(call.Caller.Key, "admin:ListUsers", call.Caller.Keys))
            throw IamError.Denied(Denied);
        List<IdentityRow> users = await call.ReferringAsync(IdentityType.IdentityUser, "");
        return asked.IsOfLdap ? users.FindAll(user => user.Directory is not null) : [.. users, Root(call)];
    }

    /// <summary>The owner of a key; null if the caller must not see the key.</summary>
    public static async Task<IdentityRow?> OfKeyAsync(IamCall call, McCall asked, IdentityRow key)
        => key.Account != call.Account || (asked.IsSelfService && key.Owner != call.Caller.Key!.Principal.UniqueId)
            ? null
            : (await call.FindAsync(IdentityType.IdentityUser, [key.Owner])).FirstOrDefault() ?? Root(call);

    /// <summary>What MinIO calls its root user, if that is the caller.</summary>
    public static string? RootNameOf(IamCall call) => AdminRights.IsRootKey(call.Caller.Key) ? call.Caller.Key!.Id : null;

    private static async Task<IdentityRow> CallerAsync(IamCall call, McCall asked, string? name)
    {
        PolicyPrincipal caller = call.Caller.Key!.Principal;
        IdentityRow? own = caller.Kind == PrincipalKind.Root
            ? Root(call)
            : (await call.FindAsync(IdentityType.IdentityUser, [caller.UniqueId!])).FirstOrDefault();
        if (own is null || (asked.IsOfLdap && own.Directory is null))
            throw IamError.Invalid($"The caller is not {(asked.IsOfLdap ? "an LDAP" : "a")} user. Specify the owner of the key.");
        return string.IsNullOrEmpty(name) || McDirectory.HasName(own, name)
            ? own
            : throw IamError.Denied($"{Denied} {caller.Title} may manage only their own access keys.");
    }

    private static IdentityRow Root(IamCall call)
        => new() { Kind = IdentityType.IdentityAccount, Id = call.Account, Name = RootNameOf(call) ?? call.Account };
}
