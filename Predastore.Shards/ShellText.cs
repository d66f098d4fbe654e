using System.Globalization;
using System.Text;

namespace Predastore.Shards;

/// <summary>
/// Quotes values for the commands that messages suggest. Administrators paste those into a shell that has their credentials, and
/// an object key is chosen by whoever may upload. Invariant: an interactive bash or zsh reads the result as exactly the value.
/// </summary>
public static class ShellText
{
    private const string Plain = "/._-+:@=,", ActiveInDoubleQuotes = "\"$`\\!";

    /// <summary>One word of a command line, without line breaks or invisible characters.</summary>
    public static string Word(string value)
    {
        // zsh expands a word that begins with an equals sign.
        if (value is [not '=', ..] && value.All(letter => char.IsLetterOrDigit(letter) || Plain.Contains(letter)))
            return value;
        if (value.Any(IsInvisible))
            return $"$'{string.Concat(value.Select(Escape))}'";
        return value.AsSpan().ContainsAny(ActiveInDoubleQuotes)
            ? $"'{value.Replace("'", "'\\''", StringComparison.Ordinal)}'"
            : $"\"{value}\"";
    }

    private static bool IsInvisible(char letter) => char.GetUnicodeCategory(letter)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator
        or UnicodeCategory.ParagraphSeparator;

    // Octal, because an escape of three digits cannot absorb the next character.
    private static string Escape(char letter) => IsInvisible(letter) || letter is '\'' or '\\' or '!'
        ? string.Concat(Encoding.UTF8.GetBytes([letter]).Select(one => $"\\{Convert.ToString(one, 8).PadLeft(3, '0')}"))
        : letter.ToString();
}
