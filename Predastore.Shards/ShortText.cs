namespace Predastore.Shards;

/// <summary>Shortens a text between two Unicode characters, never within a surrogate pair.</summary>
public static class ShortText
{
    /// <summary>The first characters. An unpaired surrogate becomes U+FFFD.</summary>
    public static string Cut(string text, int charsMax) => string.Concat(text.EnumerateRunes().Take(charsMax));

    /// <summary>The same, followed by three dots if something was left out.</summary>
    public static string WithEllipsis(string text, int charsMax)
        => Cut(text, charsMax) + (text.EnumerateRunes().Skip(charsMax).Any() ? "..." : "");
}
