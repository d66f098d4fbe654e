using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Host.Config;

/// <summary>Ranges in the names of hosts and directories: <c>/disk{1...4}</c> names four.</summary>
internal static partial class RangeText
{
    private const int NamesMax = 1024;

    /// <summary>Expands all ranges in a list of names.</summary>
    /// <exception cref="StartupException">A range is invalid or too large.</exception>
    public static string[] ExpandAll(IEnumerable<string> words)
    {
        string[] names = [.. words.SelectMany(Expand).Take(NamesMax + 1)];
        if (names.Length > NamesMax)
            throw Wrong($"the list that begins with {names[0]} has more than {NamesMax} names; use smaller ranges");
        // A directory with such a name may hold data.
        return Array.Find(names, name => Malformed().IsMatch(name) && !Directory.Exists(name)) is { } bad
            ? throw Wrong($"{bad} has an invalid range; write two numbers and three dots, like {{1...4}}")
            : names;
    }

    /// <summary>Expands lazily, so the caller must limit the number of names.</summary>
    public static IEnumerable<string> Expand(string word)
    {
        if (Range().Match(word) is not { Success: true } range)
            return [word];
        (string first, string last) = (range.Groups[1].Value, range.Groups[2].Value);
        int from = int.Parse(first, CultureInfo.InvariantCulture), to = int.Parse(last, CultureInfo.InvariantCulture);
        if (from > to)
            throw Wrong($"{word} is a descending range; put the lower number first");
        return Enumerable.Range(from, to - from + 1)
            .Select(number => number.ToString(CultureInfo.InvariantCulture).PadLeft(first[0] == '0' ? first.Length : 0, '0'))
            .SelectMany(number => Expand(word[..range.Index] + number + word[(range.Index + range.Length)..]));
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);

    [GeneratedRegex(@"\{([0-9]{1,6})\.\.\.?([0-9]{1,6})\}")]
    private static partial Regex Range();

    [GeneratedRegex(@"\{[^{}]*(\.\.|,|\u2026)[^{}]*\}")]
    private static partial Regex Malformed();
}
