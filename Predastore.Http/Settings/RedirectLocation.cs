using System.Text.RegularExpressions;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>The addresses that a website sends browsers to.</summary>
internal static partial class RedirectLocation
{
    private static readonly S3Error Invalid = new(
        "InvalidRedirectLocation", 400, "The website redirect location must begin with 'http://', 'https://' or '/'.");

    private static readonly string[] Beginnings = ["/", "http://", "https://"];

    /// <summary>The text of <c>x-amz-website-redirect-location</c>, if it is empty, a path or a URL.</summary>
    /// <exception cref="S3Exception">InvalidRedirectLocation.</exception>
    public static string Checked(string text)
        => text.Length == 0 || Beginnings.Any(start => text.StartsWith(start, StringComparison.OrdinalIgnoreCase))
            ? text
            : throw new S3Exception(Invalid);

    /// <summary>
    /// Encodes text of the settings. It is part of a URL, so <c>#</c>, <c>?</c> and escapes keep their meaning.
    /// </summary>
    public static string OfSettings(string text)
        => NotOfUrls().Replace(text, found => PercentCoding.Encode(found.Value, keepSlash: true));

    [GeneratedRegex("[^A-Za-z0-9._~:/?#@!$&'()*+,;=%-]+|%(?![0-9A-Fa-f]{2})")]
    private static partial Regex NotOfUrls();
}
