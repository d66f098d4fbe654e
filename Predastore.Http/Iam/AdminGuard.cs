using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests.Rights;
using Predastore.Shards;

namespace Predastore.Http.Iam;

/// <summary>
/// Managing an account's users must never lead to admin permissions. So only a caller with <c>admin:ManageAdministrators</c> may
/// change a row on which such permissions depend. The guard checks the rows of every change instead of each action, and it reads
/// through the call, so the change fails if the account has changed since. It also applies <see cref="KeyLimits"/>,
/// and <see cref="EffectRights"/> for the admin API and mc.
/// </summary>
internal sealed class AdminGuard(IamCall call)
{
    private readonly AdminIdentities _stored = new(call);
    private List<IdentityRow>? _holders, _administrators;
    private string[]? _creators;

    /// <summary>Why the admin actions in a policy that the call writes or attaches have no effect; null if they have.</summary>
    public static async Task<string?> FindBarAsync(IamCall call, IdentityRow policy)
    {
        PolicyVersion version = PolicyTexts.Default(policy);
        if (version.Scope == PolicyScope.Cluster || PolicyScopes.NeededBy(version.Text) != PolicyScope.Cluster)
            return null;
        IdentityRow? old = (await call.FindAsync(IdentityType.IdentityPolicy, [policy.Id])).FirstOrDefault();
        if (await PolicyScopes.OfAsync(call, version, old) == PolicyScope.Cluster)
            return null;
        string upgrade = await call.LevelOfSitesAsync() < Feature.Administrators ? "finishes the upgrade of all sites, and " : "";
        return $"The admin actions of {policy.Name} have no effect until an administrator {upgrade}runs "
            + $"'s3d admin policy enable-admin --name {ShellText.Word(policy.Name)} --account {call.Account}'";
    }

    /// <summary>Checks a change, and completes its rows.</summary>
    /// <exception cref="IamError">The caller may not make it, or an older node or site would misread it.</exception>
    public async Task CheckAsync(ChangeIdentities change)
    {
        (IdentityType Kind, string Id, IdentityRow? Row)[] changes =
        [
            .. change.Puts.Select(row => (row.Kind, row.Id, (IdentityRow?)row)),
            .. change.Deletes.Select(name => (name.Kind, name.Id, (IdentityRow?)null)),
        ];
        foreach (IGrouping<IdentityType, string> ids in changes.GroupBy(one => one.Kind, one => one.Id))
            await _stored.FindAsync(ids.Key, ids);
        List<(IdentityRow? Old, IdentityRow? Row)> pairs = [];
        foreach ((IdentityType kind, string id, IdentityRow? row) in changes)
            pairs.Add(((await _stored.FindAsync(kind, id)).FirstOrDefault(), row));
        if (call.Caller is { IsAuthorized: true, Key: { } signer } && !AdminRights.IsRootKey(signer))
            await new EffectRights(call, signer, _stored).RequireAsync(pairs);
        foreach ((IdentityRow? old, IdentityRow? row) in pairs)
        {
            if (row is { Kind: IdentityType.IdentityKey })
                await KeyLimits.ApplyAsync(call, row, old);
            bool isTrusted = call.Caller.ManagesAdministrators || (IsOwnKey(old) && IsOwnKey(row) && !Reactivates(old, row));
            if (!isTrusted && !Equals(old, row) && await FindProtectionAsync(old, row) is { } reason)
            {
                throw IamError.Denied($"{call.Caller.Name} is not authorized to change {(old ?? row)!.Name}, because {reason}. "
                    + $"That needs the permission {AdminRoutes.ManageAdministrators}.");
            }

            if (row is not null)
                await PolicyScopes.AssignAsync(call, row, old);
            if (row is { Kind: IdentityType.IdentityKey } && row.Owner != call.Account)
                await MarkKeyAsync(row, old, isTrusted);
            if (row is { Kind: IdentityType.IdentityKey } && row.Secret != old?.Secret)
                await RecordCreatorsAsync(row);
        }
    }

    private static bool Reactivates(IdentityRow? old, IdentityRow? row) => (old?.Inactive, row?.Inactive) is (true, false);

    private static bool IsDirectoryGroup(IdentityRow row) => row is { Kind: IdentityType.IdentityGroup, Directory: not null };

    private static bool TrustsProvider(IdentityRow role) => role.Kind == IdentityType.IdentityRole
        && PolicyTexts.Read(role.Document.Span, PolicyKind.Trust).Statements
            .Any(statement => statement.Principals!.Items.Any(item => item.Name.Kind == PrincipalNameKind.Federated));

    // Administrators may rotate their own keys, with credentials that have all of their permissions.
    private bool IsOwnKey(IdentityRow? row) => row is null || (row.Kind == IdentityType.IdentityKey
        && call.Caller.Key?.Principal is { SessionPolicies: null, AdminBar: null } signer && signer.UniqueId == row.Owner);

    // Whoever creates a key knows its secret, and could wait until its user becomes an administrator.
    private async Task MarkKeyAsync(IdentityRow key, IdentityRow? old, bool isTrusted)
    {
        bool isNew = old is null || old.Secret != key.Secret;
        if (!isTrusted && (old is null || KeyLimits.MayDoMore(old, key))
            && await call.LevelOfSitesAsync() >= Feature.Administrators)
            key.Delegated = true;
        else if (old is { Delegated: true })
            key.Delegated = !(isTrusted && isNew) || call.Caller.CopiesPolicies;
    }

    private async Task RecordCreatorsAsync(IdentityRow key)
    {
        _creators ??= await call.LevelOfSitesAsync() < Feature.Creators
            ? []
            : await Creators.OfAsync(call.Gate, call.Caller.Key, call.Cancel);
        key.Creators.Clear();
        key.Creators.AddRange(_creators);
    }

    private async Task<bool> DeniesAdminActionAsync(IdentityRow group)
        => PolicyTexts.StatementsOf(group, await _stored.FindAsync(IdentityType.IdentityPolicy, group.Policies))
            .Any(ScopedActions.CanDenyAdmin);

    private async Task<string?> FindProtectionAsync(IdentityRow? old, IdentityRow? row)
    {
        if (await _stored.AdministersAsync(old))
            return "it has admin permissions";
        if (await _stored.AdministersAsync(row))
            return "it would have admin permissions";

        // MinIO lets no directory user create a key of the root, so an imported policy must not either.
        if (old is null && row is { Kind: IdentityType.IdentityKey } && row.Owner == call.Account
            && call.Caller.Key?.Principal.Directory is not null)
            return "it would be a key of the account's root";

        // A group of the LDAP directory has members before it has a row.
        old ??= row is { Directory: not null } ? row : null;
        bool isProvider = (old ?? row)?.Kind == IdentityType.IdentityProvider;
        if (!isProvider && old?.Kind is not (IdentityType.IdentityGroup or IdentityType.IdentityPolicy))
            return null;

        // An ordinary policy can restrict an administrator, with a Deny or as a boundary.
        _holders ??= await PolicyActions.UsersAsync(call, "");
        _administrators ??= await _stored.AmongAsync(_holders);
        if (isProvider)
            return _administrators.Exists(TrustsProvider) ? "administrators sign in through the account's providers" : null;
        List<IdentityRow> groups =
            await _stored.FindAsync(IdentityType.IdentityGroup, _administrators.SelectMany(user => user.Groups));

        // The store does not know the groups of a directory user who has not signed in yet.
        if (_administrators.Exists(IsDirectoryGroup))
        {
            foreach (IdentityRow group in _holders.Where(IsDirectoryGroup))
                groups.AddRange(await DeniesAdminActionAsync(group) ? [group] : []);
        }

        return _administrators.Concat(groups)
            .Any(holder => holder.Id == old!.Id || holder.Boundary == old.Id || holder.Policies.Contains(old.Id)
                || holder.Groups.Contains(old.Id))
            ? "it applies to an administrator"
            : null;
    }
}
