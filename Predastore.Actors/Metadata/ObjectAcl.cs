namespace Predastore.Actors.Metadata;

/// <summary>Reads and narrows the ACL of a version.</summary>
public static class ObjectAcl
{
    /// <summary>True if the ACL grants something to everybody, or to everybody with an account.</summary>
    public static bool IsPublic(string canned, GrantList? grants)
        => grants?.Items.Any(IsPublic) ?? canned is "public-read" or "public-read-write" or "authenticated-read";

    /// <inheritdoc cref="IsPublic(string, GrantList)"/>
    public static bool IsPublic(VersionRow row) => row.Attributes is { } given && IsPublic(given.Acl, given.Grants);

    /// <summary>Removes the public grants. False if there were none.</summary>
    public static bool Close(VersionRow row)
    {
        if (!IsPublic(row))
            return false;
        Grant[] left = [.. row.Attributes.Grants?.Items.Where(grant => !IsPublic(grant)) ?? []];
        (row.Attributes.Acl, row.Attributes.Grants) = ("", left.Length > 0 ? new GrantList { Items = { left } } : null);
        return true;
    }

    internal static void Clear(VersionRow row)
    {
        if (row.Attributes is { } attributes)
            (attributes.Acl, attributes.Grants) = ("", null);
    }

    internal static void RemoveAccounts(VersionRow row)
    {
        if (row.Attributes?.Grants is { } grants)
            row.Attributes.Grants = new GrantList { Items = { grants.Items.Where(grant => grant.Account.Length == 0) } };
    }

    internal static void Copy(VersionRow from, VersionRow to)
    {
        to.Attributes ??= new Attributes();
        (to.Attributes.Acl, to.Attributes.Grants) = Of(from);
    }

    internal static (string Canned, GrantList? Grants) Of(VersionRow row) => (row.Attributes?.Acl ?? "", row.Attributes?.Grants);

    private static bool IsPublic(Grant grant) => grant.Group is "AllUsers" or "AuthenticatedUsers";
}
