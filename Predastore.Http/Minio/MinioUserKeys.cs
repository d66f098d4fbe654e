namespace Predastore.Http.Minio;

/// <summary>
/// Translates the condition keys and variables that describe the caller. In MinIO, <c>aws:userid</c> is the name of a local user
/// but the DN of a directory user, whose principal type is AssumedRole. In Predastore, a directory user loses their
/// <c>aws:username</c> to a local user of that name, which must not lift a restriction.
/// </summary>
/// <param name="IsOfDirectory">True in the statements for directory users.</param>
/// <param name="Allows">False in a Deny.</param>
internal sealed record MinioUserKeys(bool IsOfDirectory, bool Allows)
{
    public const string Dn = "ldap:user";

    private const string Id = "aws:userid", Name = "aws:username", Login = "ldap:username", Type = "aws:principaltype";

    /// <summary>True if local and directory users each need their own translation of a statement.</summary>
    public static bool NeedsBoth(string statement, bool allows) => Has(statement, Id) || Has(statement, Type)
        || ((Has(statement, Name) || Has(statement, Login)) && (!allows || Has(statement, "StringNot")));

    /// <summary>The operator and key of a condition.</summary>
    public (string Operator, string Key) OfCondition(string name, string key)
    {
        if (Is(key, Id))
            return (name, IsOfDirectory ? Dn : Name);
        bool matchRestricts = Allows == Has(name, "Not");
        if (!matchRestricts || !(Is(key, Name) || Is(key, Login)))
            return (name, key);
        if (!IsOfDirectory)
            return (name, Is(key, Login) ? Name : key);

        // MinIO has the login name as it was typed, and Predastore as the directory spells it.
        bool comparesCase = Has(name, "String") && !Has(name, "IgnoreCase");
        return (comparesCase ? name.Replace("Equals", "EqualsIgnoreCase", StringComparison.Ordinal) : name, Login);
    }

    /// <summary>A value of a condition.</summary>
    public string OfValue(string key, string value) => (IsOfDirectory && Is(key, Type), value) switch
    {
        (true, "AssumedRole") => "User",
        (true, "User") => "AssumedRole",
        _ => OfText(value),
    };

    /// <summary>A text with variables.</summary>
    public string OfText(string text)
    {
        text = Rename(text, Id, IsOfDirectory ? Dn : Name);
        return IsOfDirectory && !Allows ? Rename(text, Name, Login) : text;
    }

    private static string Rename(string text, string from, string to)
        => text.Replace($"${{{from}}}", $"${{{to}}}", StringComparison.OrdinalIgnoreCase);

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.OrdinalIgnoreCase);

    private static bool Is(string key, string name) => key.Equals(name, StringComparison.OrdinalIgnoreCase);
}
