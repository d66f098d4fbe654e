namespace Predastore.Http.Protocol;

/// <summary>Takes out of logs and errors what would let their reader send the request again.</summary>
internal static class SecretText
{
    private const string Hidden = "HIDDEN";

    private static readonly string[] Secrets =
    [
        "X-Amz-Signature", "Signature", "X-Amz-Security-Token", "LDAPPassword", "WebIdentityToken",
        "x-amz-server-side-encryption-customer-key", "x-amz-copy-source-server-side-encryption-customer-key",
    ];

    /// <summary>The URL, with signatures, session tokens and keys of clients in its query hidden.</summary>
    public static string Hide(string url)
    {
        int query = url.IndexOf('?', StringComparison.Ordinal);
        return query < 0 ? url : url[..(query + 1)] + HideInQuery(url[(query + 1)..]);
    }

    /// <summary>A canonical request or a string to sign, with the same hidden in its headers and its query.</summary>
    public static string HideInSigned(string text)
        => string.Join('\n', text.Split('\n').Select(line => HideInQuery(HideValue(line, ':'))));

    private static string HideInQuery(string query) => string.Join('&', query.Split('&').Select(pair => HideValue(pair, '=')));

    private static string HideValue(string pair, char sign)
        => pair.IndexOf(sign, StringComparison.Ordinal) is >= 0 and var at && IsSecret(pair.AsSpan(0, at))
            ? pair[..(at + 1)] + Hidden
            : pair;

    // A name that cannot be decoded is nobody's parameter.
    private static bool IsSecret(ReadOnlySpan<char> name)
        => PercentCoding.TryDecode(name, plusIsSpace: true, out string plain) && Secrets.Contains(plain, StringComparer.OrdinalIgnoreCase);
}
