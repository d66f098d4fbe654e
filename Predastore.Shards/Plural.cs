using System.Globalization;

namespace Predastore.Shards;

/// <summary>Singular and plural in messages.</summary>
public static class Plural
{
    /// <summary>A number with its noun: <c>1 disk</c>, <c>1,200 disks</c>.</summary>
    public static string Count(long number, string singular, string? plural = null)
        => string.Create(CultureInfo.InvariantCulture, $"{number:N0} {Word(number, singular, plural)}");

    /// <summary>The form of a word that fits a number. The default plural appends an s.</summary>
    public static string Word(long number, string singular, string? plural = null)
        => number == 1 ? singular : plural ?? singular + "s";
}
