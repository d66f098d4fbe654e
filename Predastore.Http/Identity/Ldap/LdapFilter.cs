using System.Text;
using System.Text.RegularExpressions;

namespace Predastore.Http.Identity.Ldap;

/// <summary>Search filters (RFC 4515) in which <c>%s</c> stands for a login name, and <c>%d</c> for the user's DN.</summary>
internal static partial class LdapFilter
{
    private const int GuidBytes = 16;

    /// <summary>Fills in both in one pass, so that a placeholder inside a name stays text.</summary>
    public static string Fill(string filter, string login, string dn = "")
        => Placeholder().Replace(filter, match => Escape(Encoding.UTF8.GetBytes(match.Value == "%s" ? login : dn)));

    /// <summary>The attributes that a filter compares with the login name, each with the fixed text around that name.</summary>
    public static IEnumerable<(string Name, string Prefix, string Suffix)> LoginAttributes(string filter)
        => Comparison().Matches(filter).Select(match => (match.Groups[1].Value, match.Groups[2].Value, match.Groups[3].Value));

    /// <summary>Matches the entry with a UUID. That of Active Directory is binary, and all others are text.</summary>
    public static string OfUuid(byte[] uuid) => $"({(uuid.Length == GuidBytes ? "objectGUID" : "entryUUID")}={Escape(uuid)})";

    private static string Escape(byte[] value) => string.Concat(
        value.Select(one => char.IsAsciiLetterOrDigit((char)one) ? $"{(char)one}" : $"\\{one:x2}"));

    [GeneratedRegex("%[sd]")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"\(([A-Za-z0-9-]+)(?::[A-Za-z0-9.]+:)?=([^()*%\\]*)%s([^()*%\\]*)\)")]
    private static partial Regex Comparison();
}
