namespace Predastore.Http.Policies;

/// <summary>The condition keys of a user of the LDAP directory, with the meaning that they have in MinIO.</summary>
/// <param name="Dn">The normalized DN.</param>
/// <param name="Login">The login name; empty if an import did not know it.</param>
/// <param name="Groups">The normalized DNs of the user's groups.</param>
/// <param name="IsLoginTaken">True if a local user has that name.</param>
public sealed record DirectoryKeys(string Dn, string Login, string[] Groups, bool IsLoginTaken = false) : IRequestKeys
{
    /// <summary>The value of <c>aws:username</c>; null if the login name would give access to a local user's data.</summary>
    public string? UserName => IsLoginTaken || Login.Length == 0 ? null : Login;

    /// <summary>True for a key that only directory users have.</summary>
    public static bool Has(ConditionKey key) => key.Name is "ldap:user" or "ldap:username" or "ldap:groups";

    public KeyValues Find(ConditionKey key) => key.Name switch
    {
        "ldap:user" => Dn,
        "ldap:username" when Login.Length > 0 => Login,
        "ldap:groups" => new KeyValues(Groups),
        _ => default(KeyValues),
    };
}
