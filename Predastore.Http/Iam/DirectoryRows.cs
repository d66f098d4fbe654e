using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// The rows of directory users and groups. They are ordinary users and groups, so requests are decided without the directory.
/// The caller checks the permission.
/// </summary>
internal static class DirectoryRows
{
    public const string Replaced = "replaced by another entry with the same DN";

    public const string AfterReplacement = "An administrator must run 's3d admin user remove' if it is a new person, "
        + "or 's3d admin ldap sync --accept-new-ids' if it is the same one.";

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
            return await FindOrAddAsync(call, kind, entry) is { Directory.Revoked: not Replaced } row
                ? row
                : throw IamError.Invalid($"The user {entry.Dn} was {Replaced}. {AfterReplacement}");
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

        // A person who was moved or renamed keeps their row, because a new one would lack their status and their Denies.
        if (row is null && IsKnown(entry.Id))
        {
            row = await DirectoryNames.UsersAsync(call.Gate.Store, call.Account, call.Cancel)
                .FirstOrDefaultAsync(user => user.Directory.EntryId == entry.Id, call.Cancel);
        }

        // Only an administrator can tell a new person from a rebuilt directory.
        if (row is not null && IsAnotherPerson(row, entry))
        {
            await UpdateAsync(call, row, new LdapEntry(dn) { Revoked = Replaced });
            return row;
        }

        if (row is null)
        {
            await call.RequireLevelOfSitesAsync(Feature.Ldap, "An LDAP user or group");
            row = call.New(kind, "AIDA", DirectoryNames.Of(dn));
            (row.Path, row.Directory) = (DirectoryNames.Path, new DirectoryEntry { Dn = dn });
            if (kind == IdentityType.IdentityGroup)
                row.Id = DirectoryNames.GroupId(call.Account, dn);
            call.Put(row);
        }

        if (kind == IdentityType.IdentityUser && (entry.Id.Length > 0 || row.Directory.EntryId.Length == 0))
            await UpdateAsync(call, row, entry);
        return row;
    }

    public static bool IsAnotherPerson(IdentityRow user, LdapEntry entry)
        => IsKnown(user.Directory.EntryId) && IsKnown(entry.Id) && user.Directory.EntryId != entry.Id;

    /// <summary>Writes a user's row if it differs from an entry. Revoked keys can work again; revoked sessions cannot.</summary>
    public static async Task UpdateAsync(IamCall call, IdentityRow user, LdapEntry entry)
    {
        DirectoryEntry merged = Merge(user.Directory, entry);
        merged.LoginTaken = DirectoryNames.IsName(merged.Login)
            || (merged.Login.Length > 0 && await call.PeekAsync(IdentityType.IdentityUser, merged.Login) is not null);
        if (merged.Equals(user.Directory))
            return;
        if (merged.Revoked.Length > 0)
            SessionGrounds.End(user, call.NowMs);
        string[] local = [.. user.Groups.Where(id => !DirectoryNames.IsGroupId(id))];
        user.Groups.Clear();
        user.Groups.AddRange([.. local, .. merged.Groups.Select(dn => DirectoryNames.GroupId(call.Account, dn))]);
        (user.Name, user.Directory) = (DirectoryNames.Of(merged.Dn), merged);
        call.Put(user);
    }

    /// <summary>Refuses the name of a new local user if it is the <c>aws:username</c> of a directory user.</summary>
    public static async Task RequireNoLoginAsync(IamCall call, string name)
    {
        if (call.Gate.Store.FeatureLevel >= Feature.Ldap
            && await DirectoryNames.UsersAsync(call.Gate.Store, call.Account, call.Cancel)
            .AnyAsync(user => !user.Directory.LoginTaken && Arns.Fold(user.Directory.Login) == Arns.Fold(name), call.Cancel))
            throw IamError.Exists($"An LDAP user with the login name {name}");
    }

    private static DirectoryEntry Merge(DirectoryEntry stored, LdapEntry entry) => new()
    {
        Dn = Normalized(entry.Dn),
        Login = entry.Login.Length > 0 ? entry.Login : stored.Login,
        EntryId = IsKnown(entry.Id) || stored.EntryId.Length == 0 ? entry.Id : stored.EntryId,
        Revoked = entry.Revoked,
        HadPolicies = stored.HadPolicies,

        // A revoked user keeps the groups, so that a suspended administrator is still protected as one.
        Groups =
        {
            (entry is { Revoked.Length: > 0, Groups: [] } ? stored.Groups : entry.Groups)
                .Select(Normalized).DistinctBy(DistinguishedName.Fold).Order(StringComparer.Ordinal),
        },
    };

    private static bool IsKnown(string entryId) => entryId is not ("" or LdapDirectory.UnknownId);

    private static string Normalized(string dn)
        => DistinguishedName.Normalize(dn) ?? throw IamError.Invalid($"{dn} is not a DN like cn=staff,dc=example,dc=org.");
}
