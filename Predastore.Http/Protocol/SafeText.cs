using System.Buffers;
using System.Globalization;
using System.Text;

namespace Predastore.Http.Protocol;

/// <summary>
/// Makes users' text harmless for terminals and logs. Control characters, and those that turn the direction of writing, become
/// <c>\u001B</c> and so on. Inside a JSON string that is the same text as before.
/// </summary>
public static class SafeText
{
    private const string OfDirection = "\u061C\u200E\u200F\u202A\u202B\u202C\u202D\u202E\u2066\u2067\u2068\u2069";

    private static readonly char[] Unsafe =
        [.. Enumerable.Range(0, 0xA0).Select(code => (char)code).Where(char.IsControl), .. OfDirection, '\u2028', '\u2029'];

    private static readonly SearchValues<char> InLine = SearchValues.Create(Unsafe);
    private static readonly SearchValues<char> InLines = SearchValues.Create([.. Unsafe.Except("\n\t")]);

    /// <summary>A value within a line: it cannot begin another line either.</summary>
    public static string Line(string text) => Escape(text, InLine);

    /// <summary>A text that keeps its lines and tabs.</summary>
    public static string Lines(string text) => Escape(text.Replace("\r\n", "\n", StringComparison.Ordinal), InLines);

    private static string Escape(string text, SearchValues<char> which)
    {
        if (!text.AsSpan().ContainsAny(which))
            return text;
        var safe = new StringBuilder();
        foreach (char one in text)
        {
            if (which.Contains(one))
                safe.Append(CultureInfo.InvariantCulture, $"\\u{(int)one:X4}");
            else
                safe.Append(one);
        }

        return safe.ToString();
    }
}
