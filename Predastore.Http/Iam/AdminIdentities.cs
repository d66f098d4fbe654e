using Predastore.Actors.Metadata;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>Finds the stored identities and policies that have admin permissions. It caches the rows for one call.</summary>
internal sealed class AdminIdentities(IamCall call)
{
    private readonly Dictionary<(IdentityType, string), IdentityRow?> _rows = [];
    private readonly Dictionary<string, List<IdentityRow>> _roles = [];

    /// <summary>An older version counts too, because it can become the default again.</summary>
    public static bool IsEnabled(IdentityRow policy) => policy.Versions.Any(version => version.Scope == PolicyScope.Cluster);

    /// <summary>True if a trust policy names a user of the role's own account.</summary>
    public static bool Trusts(IdentityRow role, string account, string? userId)
        => role.Account == account && role.Principals?.Items.Any(named => named.Value == userId) == true;

    /// <summary>Uses a row in place of the stored one.</summary>
    public void Remember(IdentityRow row) => _rows[(row.Kind, row.Id)] = row;

    /// <summary>Reads the rows that are not cached yet, and leaves out those that do not exist.</summary>
    public async Task<List<IdentityRow>> FindAsync(IdentityType kind, params IEnumerable<string> ids)
    {
        string[] all = [.. ids.Where(id => id.Length > 0).Distinct()];
        foreach (IdentityRow row in await call.FindAsync(kind, [.. all.Where(id => _rows.TryAdd((kind, id), null))]))
            _rows[(kind, row.Id)] = row;
        return [.. all.Select(id => _rows[(kind, id)]).OfType<IdentityRow>()];
    }

    /// <summary>The names of the admin policies of a row, with those of its groups, its roles and a key's owner.</summary>
    public async Task<List<string>> PoliciesAsync(IdentityRow row)
    {
        List<string> names =
        [
            .. row.Inline.Where(inline => inline.Scope == PolicyScope.Cluster).Select(inline => inline.Name),
            .. row.Policies.Select(BuiltInPolicies.Find).Where(one => one?.Scope == PolicyScope.Cluster).Select(one => one!.Name),
            .. (await FindAsync(IdentityType.IdentityPolicy, row.Policies)).Append(row).Where(IsEnabled).Select(one => one.Name),
        ];
        foreach (IdentityRow other in (await FindAsync(IdentityType.IdentityGroup, row.Groups))
            .Concat(await FindAsync(IdentityType.IdentityUser, row.Owner)).Concat(await RolesOfAsync(row)))
            names.AddRange(await PoliciesAsync(other));
        return names;
    }

    public async Task<bool> AdministersAsync(IdentityRow? row) => row is not null && (await PoliciesAsync(row)).Count > 0;

    /// <summary>Those of some users, groups and roles that have admin permissions.</summary>
    public async Task<List<IdentityRow>> AmongAsync(List<IdentityRow> holders)
    {
        holders.ForEach(Remember);
        await FindAsync(IdentityType.IdentityPolicy, holders.SelectMany(row => row.Policies));
        return await holders.ToAsyncEnumerable().Where(async (row, _) => await AdministersAsync(row)).ToListAsync(call.Cancel);
    }

    private async Task<IEnumerable<IdentityRow>> RolesOfAsync(IdentityRow user)
    {
        if (user.Kind != IdentityType.IdentityUser)
            return [];
        if (!_roles.TryGetValue(user.Account, out List<IdentityRow>? roles))
            _roles[user.Account] = roles = await call.In(user.Account).ReferringAsync(IdentityType.IdentityRole, "");
        return roles.Where(role => Trusts(role, user.Account, user.Id));
    }
}
