using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// One entry has many spellings of its DN (RFC 4514): case, spaces around separators, escapes, and the order within a
/// multi-valued RDN. All of them have the same <see cref="Fold"/>. Values in quotes or in <c>#hex</c> form are refused.
/// </summary>
internal static class DistinguishedName
{
    private const int BytesMax = 1024;
    private const string Special = "\"+,;<>\\";

    /// <summary>
    /// The form that policies written for MinIO expect: types in lower case, values in their own case, and only ASCII. Null if
    /// the text is not a DN.
    /// </summary>
    public static string? Normalize(string text) => Format(text, rune => rune.Value is >= ' ' and <= '~');

    /// <summary>The form for ARNs and log lines: letters of all scripts, but no space, slash or wildcard.</summary>
    public static string? ForArn(string text)
        => Format(text, rune => Rune.IsLetter(rune) || rune.Value is > ' ' and <= '~' and not ('/' or '*' or '?'));

    /// <summary>The form in which DNs are compared.</summary>
    public static string Fold(string dn) => (ForArn(dn) ?? dn).ToLowerInvariant();

    /// <summary>True if an entry is the base itself or lies below it.</summary>
    public static bool IsWithin(string dn, string baseDn) => Parse(Fold(dn)) is { } entry && Parse(Fold(baseDn)) is { } top
        && entry.Count >= top.Count && entry.TakeLast(top.Count).Zip(top).All(pair => pair.First.SequenceEqual(pair.Second));

    private static string? Format(string text, Func<Rune, bool> isPlain) => Parse(text) is not { } names ? null
        : string.Join(',', names.Select(name => string.Join('+', name
            .OrderBy(part => $"{part.Type}={part.Value}", StringComparer.OrdinalIgnoreCase)
            .Select(part => $"{part.Type}={Escape(part.Value, isPlain)}"))));

    private static List<List<(string Type, string Value)>>? Parse(string text)
    {
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        List<List<(string, string)>> names = [[]];
        for (int bytes = 0; rest.IndexOf((byte)'=') is > 0 and int equals; rest = rest[1..])
        {
            string type = Encoding.UTF8.GetString(rest[..equals]).Trim(' ');
            rest = rest[(equals + 1)..].TrimStart((byte)' ');
            if (type.Length == 0 || !type.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '.')
                || ReadValue(ref rest) is not { } value || !Utf8.IsValid(value))
                return null;
            bytes += type.Length + value.Length;
            if (bytes > BytesMax)
                return null;
            names[^1].Add((type.ToLowerInvariant(), Encoding.UTF8.GetString(value)));
            if (rest.IsEmpty)
                return names;
            if (rest[0] == ',')
                names.Add([]);
        }

        return null;
    }

    private static byte[]? ReadValue(ref ReadOnlySpan<byte> rest)
    {
        var value = new List<byte>();
        int significant = 0;
        while (rest is [not ((byte)',' or (byte)'+') and var first, ..])
        {
            (byte next, int length) = (char)first switch
            {
                '\\' when rest.Length > 2 && char.IsAsciiHexDigit((char)rest[1]) && char.IsAsciiHexDigit((char)rest[2])
                    => (byte.Parse(rest[1..3], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture), 3),
                '\\' when rest.Length > 1 && (Special + " #=").Contains((char)rest[1], StringComparison.Ordinal) => (rest[1], 2),
                '\\' or '"' or ';' or '\0' => (first, 0),
                '#' when value.Count == 0 => (first, 0),
                _ => (first, 1),
            };
            if (length == 0)
                return null;
            value.Add(next);
            if (first != ' ')
                significant = value.Count;
            rest = rest[length..];
        }

        return [.. value.Take(significant)];
    }

    private static string Escape(string value, Func<Rune, bool> isPlain)
    {
        Rune[] runes = [.. value.EnumerateRunes()];
        return string.Concat(runes.Select((rune, at) => rune.ToString() switch
        {
            var one when !isPlain(rune) => string.Concat(Encoding.UTF8.GetBytes(one).Select(part => $"\\{part:x2}")),
            " " when at == 0 || at == runes.Length - 1 => "\\ ",
            "#" when at == 0 => "\\#",
            var one => Special.Contains(one, StringComparison.Ordinal) ? "\\" + one : one,
        }));
    }
}
