using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// Matches the groups of the directory with the rows of an account. A row belongs to the group that has its UUID, whatever the DN
/// is now. So a renamed group keeps its Denies, and a new group at an old DN inherits nothing. Without a UUID, the DN decides.
/// </summary>
internal sealed class DirectoryGroups(string account, List<IdentityRow> rows)
{
    private readonly ILookup<string, IdentityRow> _byUuid = rows.ToLookup(row => row.Directory.EntryId);
    private readonly ILookup<string, IdentityRow> _byDn = rows.ToLookup(row => DistinguishedName.Fold(row.Directory.Dn));
    private readonly HashSet<string> _ids = [.. rows.Select(row => row.Id)];

    public IReadOnlyList<IdentityRow> Rows => rows;

    public static async Task<DirectoryGroups> ReadAsync(IObjectStore store, string account, CancellationToken cancel)
        => new(account, await DirectoryNames.ListAsync(store, account, IdentityType.IdentityGroup, cancel).ToListAsync(cancel));

    /// <summary>The id that the members of a group list: that of its row, or the one that its row would get.</summary>
    public string IdOf(LdapEntry group)
    {
        IdentityRow? row = WithUuid(group) ?? (WithDn(group) is { } named && !group.Replaces(named) ? named : null);
        return row?.Id ?? DirectoryNames.GroupIds(account, group.Dn).First(id => !_ids.Contains(id));
    }

    /// <summary>The row of an earlier group that had the DN of this one, unless this one has its own.</summary>
    public IdentityRow? ReplacedBy(LdapEntry group)
        => WithUuid(group) is null && WithDn(group) is { } named && group.Replaces(named) ? named : null;

    /// <summary>What the directory says about the group of a row.</summary>
    /// <param name="directory">Its group search must work, or every group would seem to be gone.</param>
    /// <param name="row">One of <see cref="Rows"/>.</param>
    /// <param name="acceptsNewIds">True if a group that is gone continues as the new entry at its DN.</param>
    public LdapEntry Locate(LdapDirectory directory, IdentityRow row, bool acceptsNewIds)
    {
        var stored = new LdapEntry(row.Directory.Dn) { Id = row.Directory.EntryId };
        LdapEntry? atDn = directory.FindGroup(stored.Dn);
        if ((atDn is null || atDn.Replaces(row)) && stored.HasUuid && directory.FindGroupByUuid(stored.Id) is { } moved)
        {
            return IsOther(WithDn(moved))
                ? stored with { Revoked = $"renamed to {moved.Dn}, a name that an earlier group still has in the store" }
                : moved;
        }

        if (atDn is null)
            return stored with { Revoked = LdapEntry.NotFound };
        return IsOther(WithUuid(atDn)) || (atDn.Replaces(row) && !acceptsNewIds)
            ? stored with { Revoked = LdapEntry.Replaced }
            : stored with { Id = atDn.Id };

        bool IsOther(IdentityRow? owner) => owner is not null && owner.Id != row.Id;
    }

    private IdentityRow? WithUuid(LdapEntry group) => group.HasUuid ? _byUuid[group.Id].FirstOrDefault() : null;

    private IdentityRow? WithDn(LdapEntry group) => _byDn[DistinguishedName.Fold(group.Dn)].FirstOrDefault();
}
