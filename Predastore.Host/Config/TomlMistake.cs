using System.Globalization;
using System.Text;

namespace Predastore.Host.Config;

/// <summary>
/// Why a line is not TOML, in words for whoever typed or pasted it. It names keys and single characters and never quotes a value, for that may
/// be a secret whose quotes are missing.
/// </summary>
internal static class TomlMistake
{
    private const string TypographicQuotes = "\u201C\u201D\u201E\u201F\u2018\u2019\u201A\u201B\u00AB\u00BB\u2033\u2032\uFF02\uFF07";

    /// <summary>What is wrong, and what to do.</summary>
    /// <param name="text">The whole file, with line feeds.</param>
    /// <param name="line">1-based line at which the parser stopped.</param>
    /// <param name="column">1-based column there.</param>
    /// <returns>The line that has the mistake, and the mistake.</returns>
    public static (int Line, string Problem) Explain(string text, int line, int column)
    {
        string[] lines = text.Split('\n');

        // A string that was not closed goes on to the next quote in the parser's eyes, many lines further down.
        for (int open = 1; open < line && open <= lines.Length; open++)
            if (IsOpen(lines[open - 1]))
                return (open, Find(lines[open - 1])!);
        if (line <= lines.Length && Find(lines[line - 1]) is { } problem)
            return (line, problem);
        return (line, $"not valid TOML at column {column}; a key needs '=' and a value, and text needs quotes");
    }

    private static string? Find(string line)
    {
        string trimmed = line.Trim();
        if (trimmed.StartsWith("```", StringComparison.Ordinal) || trimmed.StartsWith("~~~", StringComparison.Ordinal))
            return "this line is a Markdown code fence and not part of the cluster file; delete it, and the one at the end";
        if (trimmed.StartsWith("<<<<<<<", StringComparison.Ordinal) || trimmed.StartsWith("=======", StringComparison.Ordinal)
            || trimmed.StartsWith(">>>>>>>", StringComparison.Ordinal))
            return "this line marks a merge conflict; choose one of the two versions";
        if (OutsideOfQuotes(line) is { } odd)
            return odd;

        string key = KeyOf(line);
        if (key.Length == 0)
            return null;
        string rest = trimmed[key.Length..].TrimStart();
        if (rest.StartsWith(':'))
            return $"'{key}' is followed by ':'; write {key} = ...";
        if (!rest.StartsWith('='))
            return null;
        string value = rest[1..].TrimStart();
        if (value.Length == 0 || value[0] == '#')
            return $"not valid TOML: '{key}' has no value; give it one or delete the line";
        if (value[0] is '"' or '\'')
        {
            return !Closes(value) ? $"the text of '{key}' has no closing quote; add it"
                : value[0] == '"' && value.Contains('\\') ? $"a backslash in the text of '{key}' begins an escape sequence; "
                    + "put the text into single quotes"
                : $"something follows the closing quote of '{key}'; delete it, or begin it with '#'";
        }

        return char.IsAsciiLetterOrDigit(value[0]) || value[0] is '/' or '.' or '~' or '$' or '*'
            ? $"the value of '{key}' is text without quotes; write {key} = \"...\""
            : null;
    }

    // The first character outside of strings and comments that only looks like one of TOML's.
    private static string? OutsideOfQuotes(string line)
    {
        char quote = '\0';
        for (int i = 0; i < line.Length; i++)
        {
            char c = line[i];
            if (quote != '\0')
            {
                if (c == '\\' && quote == '"')
                    i++;
                else if (c == quote)
                    quote = '\0';
            }
            else if (c is '"' or '\'')
            {
                quote = c;
            }
            else if (c == '#')
            {
                return null;
            }
            else if (c > '\u007E' || (char.IsControl(c) && c != '\t'))
            {
                string after = KeyOf(line) is { Length: > 0 } key && i >= line.IndexOf(key, StringComparison.Ordinal) + key.Length ? $" after '{key}'" : "";
                Rune rune = Rune.TryGetRuneAt(line, i, out Rune whole) ? whole : Rune.ReplacementChar;
                string number = string.Create(CultureInfo.InvariantCulture, $"U+{rune.Value:X4}");
                return c == '\u00A0' ? $"there is a no-break space ({number}){after}; type an ordinary space"
                    : TypographicQuotes.Contains(c) ? $"there is a typographic quote ({number}){after}; type a straight one: \""
                    : Rune.IsWhiteSpace(rune) || Rune.GetUnicodeCategory(rune) is UnicodeCategory.Format or UnicodeCategory.Control
                        ? $"there is an invisible character ({number}){after}; delete it or type an ordinary space"
                    : $"there is a character that is allowed only in quoted strings ({number}){after}; "
                        + "put the text into quotes, or type the ASCII character";
            }
        }

        return null;
    }

    private static bool IsOpen(string line)
    {
        string value = KeyOf(line) is { Length: > 0 } key ? line.Trim()[key.Length..].TrimStart().TrimStart('=').TrimStart() : "";
        bool isText = value.StartsWith('"') || value.StartsWith('\'');
        return isText && !value.StartsWith("\"\"\"", StringComparison.Ordinal) && !value.StartsWith("'''", StringComparison.Ordinal) && !Closes(value);
    }

    private static bool Closes(string value)
    {
        for (int i = 1; i < value.Length; i++)
        {
            if (value[i] == '\\' && value[0] == '"')
                i++;
            else if (value[i] == value[0])
                return true;
        }

        return false;
    }

    // The bare key that a line begins with, where '=' or ':' follows it: anything else may be a secret in the wrong place.
    private static string KeyOf(string line)
    {
        ReadOnlySpan<char> rest = line.AsSpan().TrimStart();
        int length = 0;
        while (length < rest.Length && (char.IsAsciiLetterOrDigit(rest[length]) || rest[length] is '_' or '-' or '.'))
            length++;
        ReadOnlySpan<char> behind = rest[length..].TrimStart();
        return behind.Length > 0 && behind[0] is '=' or ':' or '\uFF1D' ? rest[..length].ToString() : "";
    }
}
