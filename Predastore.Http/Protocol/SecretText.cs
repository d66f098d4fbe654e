using System.Text.RegularExpressions;

namespace Predastore.Http.Protocol;

/// <summary>Takes out of logs and errors what would let their reader send the request again.</summary>
internal static partial class SecretText
{
    private const string Hidden = "HIDDEN";

    private static readonly string[] Secrets =
    [
        "X-Amz-Signature", "Signature", "X-Amz-Security-Token", "LDAPPassword", "WebIdentityToken",
        "x-amz-server-side-encryption-customer-key", "x-amz-copy-source-server-side-encryption-customer-key",
    ];

    // A client that swaps the two parts of its key sends its secret in these.
    private static readonly string[] SecretsAndKeyIds = [.. Secrets, "X-Amz-Credential", "AWSAccessKeyId"];

    /// <summary>
    /// The key ID that a refusal names; null for none. An unknown one may be a secret, so it is hidden unless it is too short
    /// for one, or has the form of a generated ID.
    /// </summary>
    public static string? KeyIdOf(S3Exception refusal)
    {
        string? id = refusal.Details.FirstOrDefault(detail => detail.Key == "AWSAccessKeyId").Value;
        return id is null || refusal.Error.Code == S3Error.SignatureDoesNotMatch.Code || NoSecret().IsMatch(id) ? id : Hidden;
    }

    /// <summary>The URL, with signatures, session tokens and keys of clients in its query hidden.</summary>
    /// <param name="url">As it was sent.</param>
    /// <param name="hidesKeyId">True if the key ID in it is not known to be one.</param>
    public static string Hide(string url, bool hidesKeyId = false)
    {
        int query = url.IndexOf('?', StringComparison.Ordinal);
        return query < 0 ? url : url[..(query + 1)] + HideInQuery(url[(query + 1)..], hidesKeyId ? SecretsAndKeyIds : Secrets);
    }

    /// <summary>A canonical request or a string to sign, with the same hidden in its headers and its query.</summary>
    public static string HideInSigned(string text)
        => string.Join('\n', text.Split('\n').Select(line => HideInQuery(HideValue(line, ':', Secrets), Secrets)));

    private static string HideInQuery(string query, string[] names)
        => string.Join('&', query.Split('&').Select(pair => HideValue(pair, '=', names)));

    private static string HideValue(string pair, char sign, string[] names)
        => pair.IndexOf(sign, StringComparison.Ordinal) is >= 0 and var at && IsSecret(pair.AsSpan(0, at), names)
            ? pair[..(at + 1)] + Hidden
            : pair;

    // A name that cannot be decoded is nobody's parameter.
    private static bool IsSecret(ReadOnlySpan<char> name, string[] names)
        => PercentCoding.TryDecode(name, plusIsSpace: true, out string plain)
            && names.Contains(plain, StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex(@"\A(.{0,7}|A[KS]IA[A-Z0-9]{16})\z")]
    private static partial Regex NoSecret();
}
