using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// The rows of directory users and groups. They are ordinary users and groups, so requests are decided without the directory.
/// The caller checks the permission.
/// </summary>
internal static class DirectoryRows
{
    public const string AfterReplacement = "An administrator must run 's3d admin user remove' if it is a new person, "
        + "or 's3d admin ldap sync --accept-new-ids' if it is the same one.";

    public const string AfterGroupLoss = "Run 's3d admin group remove' and 's3d admin ldap sync', "
        + "or 's3d admin ldap sync --accept-new-ids' if it was created again.";

    /// <summary>Why a user's row cannot be written: it must fit into one log entry.</summary>
    public const string TooManyGroups = "The user is in too many groups to store their DNs. Narrow the group filter of LDAP";

    public static async Task<bool> IsReadOnlySiteAsync(Gate gate, CancellationToken cancel)
        => new SiteView(await gate.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel), 0).WhyReadOnly is not null;

    public static bool HasPolicy(IdentityRow row) => row.Policies.Count + row.Inline.Count > 0;

    public static Task<IdentityRow?> FindAsync(IamCall call, IdentityType kind, string dnOrLogin)
        => call.PeekAsync(kind, DirectoryNames.Prefix + dnOrLogin);

    public static Task<List<IdentityRow>> ListAsync(IamCall call, IdentityType kind)
        => call.ReferringAsync(kind, "", DirectoryNames.Prefix);

    /// <summary>Finds a user or group by name, and checks the permission. A new <c>ldap:</c> name is looked up.</summary>
    public static async Task<IdentityRow> FindHolderAsync(IamCall call, IdentityType kind, string name)
    {
        if (!DirectoryNames.IsName(name) || await call.PeekAsync(kind, name) is { Directory.Revoked: "" })
            return await call.FindAsync(kind, name);
        IdentityRow row = await ResolveAsync(call, kind, name[DirectoryNames.Prefix.Length..]);
        await call.RequireAsync(Arns.Of(row), row);
        return row;
    }

    /// <summary>Asks the directory for a user or group, and finds or adds its row.</summary>
    /// <exception cref="IamError">NoSuchEntity, ValidationError, ServiceUnavailable.</exception>
    public static async Task<IdentityRow> ResolveAsync(IamCall call, IdentityType kind, string dnOrLogin)
    {
        IdentityRow provider = await LdapProvider.FindAsync(call.Gate.Store, call.Cancel)
            ?? throw IamError.Invalid(LdapProvider.NotConfigured);
        if (provider.Ldap.Account != call.Account)
            throw IamError.Invalid($"The users and groups of the LDAP directory belong to account {provider.Ldap.Account}.");
        try
        {
            LdapEntry entry = await LdapWorkers.Administration.RunAsync(provider, call.Gate.Masters, Find, call.Cancel)
                ?? throw new IamError("NoSuchEntity", 404,
                    $"The LDAP directory has no {Arns.NameOf(kind)} {dnOrLogin} in the configured search. Check its full DN.");
            IdentityRow row = await FindOrAddAsync(call, kind, entry);
            return row.Directory.Revoked != LdapEntry.Replaced ? row : throw IamError.Invalid(
                $"The {Arns.NameOf(kind)} {entry.Dn} was {LdapEntry.Replaced}. "
                + (kind == IdentityType.IdentityGroup ? AfterGroupLoss : AfterReplacement));
        }
        catch (LdapStepException error)
        {
            throw new IamError("ServiceUnavailable", 503, error.Message + ".");
        }

        LdapEntry? Find(LdapDirectory directory)
        {
            string? dn = DistinguishedName.Normalize(dnOrLogin);
            if (kind == IdentityType.IdentityGroup)
                return dn is null ? null : directory.FindGroup(dn);
            dn ??= directory.FindDns(dnOrLogin) is [var only] ? only : null;
            return dn is not null && directory.ReadUser(dn, call.Gate.Time.GetUtcNow()) is { Id.Length: > 0 } user ? user : null;
        }
    }

    /// <summary>
    /// Finds or adds a row without asking the directory. An entry from an import never overwrites what the directory has said.
    /// </summary>
    public static async Task<IdentityRow> FindOrAddAsync(IamCall call, IdentityType kind, LdapEntry entry)
    {
        string dn = Normalized(entry.Dn);
        IdentityRow? row = await FindAsync(call, kind, dn);

        // An entry that was moved or renamed keeps its row, because a new one would lack its status and its Denies.
        if (row is null && entry.HasUuid)
        {
            row = await DirectoryNames.ListAsync(call.Gate.Store, call.Account, kind, call.Cancel)
                .FirstOrDefaultAsync(other => other.Directory.EntryId == entry.Id, call.Cancel);
        }

        // Only an administrator can tell a new entry from a rebuilt directory.
        if (row is not null && entry.Replaces(row))
        {
            if (kind == IdentityType.IdentityGroup)
                throw IamError.Invalid($"The group {dn} was {LdapEntry.Replaced}. {AfterGroupLoss}");
            await UpdateAsync(call, row, new LdapEntry(dn) { Revoked = LdapEntry.Replaced });
            return row;
        }

        if (row is null)
        {
            await call.RequireLevelOfSitesAsync(Feature.Ldap, "An LDAP user or group");
            row = call.New(kind, DirectoryNames.Of(dn), DirectoryNames.Path);
            row.Directory = new DirectoryEntry { Dn = dn };
            if (kind == IdentityType.IdentityGroup)
                row.Id = await NewGroupIdAsync(call, dn);
            call.Put(row);
        }

        if (kind == IdentityType.IdentityUser && (entry.Id.Length > 0 || row.Directory.EntryId.Length == 0))
            await UpdateAsync(call, row, entry);

        // Only the sync gives a stored group its first UUID, after it has checked that no other row has it.
        if (kind == IdentityType.IdentityGroup && entry.HasUuid && (row.Changed == 0 || row.Directory.EntryId == entry.Id))
            await UpdateGroupAsync(call, row, entry);
        return row;
    }

    /// <summary>Writes a user's row if it differs from an entry. Revoked keys can work again; revoked sessions cannot.</summary>
    /// <param name="call">Gets the change.</param>
    /// <param name="user">The row.</param>
    /// <param name="entry">What the directory says.</param>
    /// <param name="groups">Those of the account; null to read them.</param>
    public static async Task UpdateAsync(IamCall call, IdentityRow user, LdapEntry entry, DirectoryGroups? groups = null)
    {
        DirectoryEntry merged = Merge(user.Directory, entry);
        merged.LoginTaken = DirectoryNames.IsName(merged.Login)
            || (merged.Login.Length > 0 && await call.PeekAsync(IdentityType.IdentityUser, merged.Login) is not null);

        // A revoked user keeps the groups, so that a suspended administrator is still protected as one.
        string[] stored = [.. user.Groups.Where(DirectoryNames.IsGroupId)];
        List<(string Dn, string Id)> memberships = [.. user.Directory.Groups.Zip(stored)];
        if (entry is not { Revoked.Length: > 0, Groups: [] })
        {
            DirectoryGroups rows = groups ?? await DirectoryGroups.ReadAsync(call.Gate.Store, call.Account, call.Cancel);
            Dictionary<string, string> kept = memberships.ToDictionary(one => one.Dn, one => one.Id);
            memberships = [.. entry.Groups.DistinctBy(group => DistinguishedName.Fold(group.Dn))
                .OrderBy(group => group.Dn, StringComparer.Ordinal)
                .Select(group => (group.Dn, group.Id.Length == 0 ? kept[group.Dn] : rows.IdOf(group)))];

            // A group that is created again inherits no permission, and must not free its members from a Deny either.
            foreach (IdentityRow former in entry.Groups.Select(rows.ReplacedBy).OfType<IdentityRow>())
            {
                if (merged.Revoked.Length == 0 && await RestrictsAsync(call, former))
                    merged.Revoked = $"suspended, because the restricting group {former.Directory.Dn} was replaced";
            }
        }

        merged.Groups.AddRange(memberships.Select(one => one.Dn));
        if (merged.Equals(user.Directory) && memberships.Select(one => one.Id).SequenceEqual(stored))
            return;
        if (merged.Revoked.Length > 0)
            SessionGrounds.End(user, call.NowMs);
        string[] local = [.. user.Groups.Where(id => !DirectoryNames.IsGroupId(id))];
        user.Groups.Clear();
        user.Groups.AddRange([.. local, .. memberships.Select(one => one.Id)]);
        (user.Name, user.Directory) = (DirectoryNames.Of(merged.Dn), merged);
        call.Put(user);
    }

    /// <summary>Writes a group's row if it differs from an entry. Its id stays, so its members need no change.</summary>
    public static async Task UpdateGroupAsync(IamCall call, IdentityRow group, LdapEntry entry)
    {
        DirectoryEntry merged = Merge(group.Directory, entry);
        if (merged.Equals(group.Directory) || await call.LevelOfSitesAsync() < Feature.LdapGroupIds)
            return;
        (group.Name, group.Directory) = (DirectoryNames.Of(merged.Dn), merged);
        call.Put(group);
    }

    /// <summary>Refuses the name of a new local user if it is the <c>aws:username</c> of a directory user.</summary>
    public static async Task RequireNoLoginAsync(IamCall call, string name)
    {
        if (call.Gate.Store.FeatureLevel >= Feature.Ldap
            && await DirectoryNames.UsersAsync(call.Gate.Store, call.Account, call.Cancel)
            .AnyAsync(user => !user.Directory.LoginTaken && Arns.Fold(user.Directory.Login) == Arns.Fold(name), call.Cancel))
            throw IamError.Exists($"An LDAP user with the login name {name}");
    }

    // Until the next sync, users list the ID of a removed row. If they know it under another DN, it is not this group's.
    private static async Task<string> NewGroupIdAsync(IamCall call, string dn)
    {
        return await DirectoryNames.GroupIds(call.Account, dn).ToAsyncEnumerable().FirstAsync(
            async (id, _) => await call.FindAsync(IdentityType.IdentityGroup, [id]) is []
                && !(await call.ReferringAsync(IdentityType.IdentityUser, id)).Exists(user => ListsAsOther(user, id)),
            call.Cancel);

        bool ListsAsOther(IdentityRow user, string id) => user.Directory is { } entry
            && entry.Groups.Zip(user.Groups.Where(DirectoryNames.IsGroupId))
                .Any(one => one.Second == id && DistinguishedName.Fold(one.First) != DistinguishedName.Fold(dn));
    }

    private static async Task<bool> RestrictsAsync(IamCall call, IdentityRow group)
        => group.Inactive || PolicyTexts.StatementsOf(group, await call.FindAsync(IdentityType.IdentityPolicy, group.Policies))
            .Any(statement => statement.Effect == PolicyEffect.Deny);

    private static DirectoryEntry Merge(DirectoryEntry stored, LdapEntry entry) => new()
    {
        Dn = Normalized(entry.Dn),
        Login = entry.Login.Length > 0 ? entry.Login : stored.Login,
        EntryId = entry.HasUuid || stored.EntryId.Length == 0 ? entry.Id : stored.EntryId,
        Revoked = entry.Revoked,
        HadPolicies = stored.HadPolicies,
    };

    private static string Normalized(string dn)
        => DistinguishedName.Normalize(dn) ?? throw IamError.Invalid($"{dn} is not a DN like cn=staff,dc=example,dc=org.");
}
