using Predastore.Actors.Metadata;

namespace Predastore.Http.Identity.Ldap;

/// <summary>What the directory, or an import, says about a user or group.</summary>
internal sealed record LdapEntry(string Dn)
{
    /// <summary>The <see cref="Id"/> of an entry whose UUID the lookup account cannot read.</summary>
    public const string UnknownId = "unknown";

    public const string NotFound = "not found in the directory", Replaced = "replaced by another entry with the same DN";

    /// <summary>The login name as the directory spells it.</summary>
    public string Login { get; init; } = "";

    /// <summary>Tells two entries apart that had one DN. Empty unless the entry comes from the directory.</summary>
    public string Id { get; init; } = "";

    /// <summary>The user's groups. One without an <see cref="Id"/> is kept from the user's row.</summary>
    public IReadOnlyList<LdapEntry> Groups { get; init; } = [];

    /// <summary>Why the user has no access, or the group no entry; empty if all is well.</summary>
    public string Revoked { get; init; } = "";

    public bool HasUuid => IsUuid(Id);

    /// <summary>True if a row is known to belong to another entry.</summary>
    public bool Replaces(IdentityRow row) => HasUuid && IsUuid(row.Directory.EntryId) && row.Directory.EntryId != Id;

    private static bool IsUuid(string id) => id is not ("" or UnknownId);
}
