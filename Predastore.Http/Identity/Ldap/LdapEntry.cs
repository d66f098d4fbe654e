namespace Predastore.Http.Identity.Ldap;

/// <summary>What the directory, or an import, says about a user or group.</summary>
internal sealed record LdapEntry(string Dn)
{
    /// <summary>The login name as the directory spells it.</summary>
    public string Login { get; init; } = "";

    /// <summary>Tells two people apart who had one DN. Empty unless the entry comes from the directory.</summary>
    public string Id { get; init; } = "";

    /// <summary>The DNs of the user's groups.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>Why the user has no access; empty for an active user.</summary>
    public string Revoked { get; init; } = "";
}
