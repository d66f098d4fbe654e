using System.Text.Json;
using Predastore.Http.Identity.Ldap;

namespace Predastore.Http.Minio;

/// <summary>The LDAP users and groups of a MinIO export. They appear only as DNs, in mappings and in service accounts.</summary>
/// <param name="accounts">The service accounts that belong to no local user.</param>
internal sealed class MinioDirectory(IReadOnlyList<MinioServiceAccount> accounts)
{
    private readonly HashSet<string?> _spellings = [.. accounts.SelectMany(one => (one.Groups ?? []).Append(one.Parent))];

    /// <summary>The login name of each user who has a key, by the name of the user's row.</summary>
    public Dictionary<string, string?> Logins { get; } = accounts.Where(account => OwnerOf(account) is not null)
        .GroupBy(account => OwnerOf(account)!, StringComparer.OrdinalIgnoreCase)
        .ToDictionary(keys => keys.Key, keys => ClaimOf(keys.First(), "ldapUsername"), StringComparer.OrdinalIgnoreCase);

    /// <summary>The name of the row for a DN; null for any other text.</summary>
    public static string? NameOf(string dn) => DistinguishedName.Normalize(dn) is { } normal ? DirectoryNames.Of(normal) : null;

    /// <summary>The directory user of a key; null for none. Users of other providers can have names that look like DNs.</summary>
    public static string? OwnerOf(MinioServiceAccount account)
        => ClaimOf(account, "ldapUser") is null ? null : NameOf(account.Parent ?? "");

    /// <summary>
    /// The policies of each DN, by the name of its row. MinIO applies only the mapping with the directory's spelling. Keys have
    /// that spelling, and so does the newest mapping, because only old releases stored others.
    /// </summary>
    public Dictionary<string, string?> PoliciesOf(
        MinioImport import, string kind, IEnumerable<KeyValuePair<string, MinioMapping>> mappings)
    {
        var policies = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach ((string dn, MinioMapping mapping) in mappings.OrderByDescending(one => _spellings.Contains(one.Key))
            .ThenByDescending(one => one.Value.UpdatedAt).ThenBy(one => one.Key, StringComparer.Ordinal))
        {
            if (NameOf(dn) is { } name && !policies.TryAdd(name, mapping.Policy))
                import.Lose(kind, dn, $"Its policies {mapping.Policy}: the mapping with another spelling of this DN applies");
        }

        return policies;
    }

    private static string? ClaimOf(MinioServiceAccount account, string name)
        => account.Claims?.GetValueOrDefault(name) is { ValueKind: JsonValueKind.String } claim ? claim.GetString() : null;
}
