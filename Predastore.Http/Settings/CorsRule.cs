using System.Buffers;

namespace Predastore.Http.Settings;

/// <summary>One rule of a bucket's CORS settings. Texts are as the owner wrote them; origins and headers may have one <c>*</c>.</summary>
public sealed record CorsRule
{
    private static readonly SearchValues<char> Token =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>Lets pages send and read everything. It lacks only their origins.</summary>
    public static CorsRule Everything { get; } = new()
    {
        Methods = ["GET", "HEAD", "PUT", "POST", "DELETE"],
        Headers = ["*"],
        // The star does not count for a page that sends cookies.
        ExposedHeaders = ["ETag", "Content-Range", "Content-Disposition", "x-amz-request-id", "x-amz-version-id", "*"],
    };

    /// <summary>Null for none.</summary>
    public string? Id { get; init; }

    public IReadOnlyList<string> Methods { get; init; } = [];

    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Headers that a page may send.</summary>
    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>Headers that a page may read.</summary>
    public IReadOnlyList<string> ExposedHeaders { get; init; } = [];

    /// <summary>How long a browser may keep the answer to a preflight request; null if the rule does not say.</summary>
    public int? MaxAgeSeconds { get; init; }

    /// <summary>What the answer names as the allowed origin: the origin, or <c>*</c> if the rule says just that; null if the rule is not for it.</summary>
    public string? AllowedOrigin(string origin)
    {
        // It goes back in a header, which cannot have control characters.
        if (origin.Any(char.IsControl))
            return null;
        foreach (string pattern in Origins)
        {
            if (Matches(pattern, origin, StringComparison.Ordinal))
                return pattern == "*" ? pattern : origin;
        }

        return null;
    }

    /// <summary>True if a page may send this header.</summary>
    public bool AllowsHeader(string name)
        => !name.AsSpan().ContainsAnyExcept(Token) && Headers.Any(pattern => Matches(pattern, name, StringComparison.OrdinalIgnoreCase));

    /// <summary>The <c>*</c> stands for any text, also for none.</summary>
    private static bool Matches(string pattern, string text, StringComparison comparison)
    {
        int star = pattern.IndexOf('*');
        return star < 0
            ? text.Equals(pattern, comparison)
            : text.Length >= pattern.Length - 1 && text.AsSpan().StartsWith(pattern.AsSpan(0, star), comparison)
                && text.AsSpan().EndsWith(pattern.AsSpan(star + 1), comparison);
    }
}
