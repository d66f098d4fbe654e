using System.Text.RegularExpressions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>One <c>sh</c> block of a page, with the output that the page shows for it.</summary>
/// <param name="Commands">The text of the block.</param>
/// <param name="Output">The first <c>text</c> block before the next <c>sh</c> block or heading. Empty if there is none.</param>
internal sealed partial record PageStep(string Commands, string Output)
{
    public static List<PageStep> Parse(string markdown)
    {
        List<PageStep> steps = [];
        string previous = "";
        foreach (Match block in BlockOrHeading().Matches(markdown))
        {
            string language = block.Groups["language"].Value, body = block.Groups["body"].Value;
            if (language == "sh")
                steps.Add(new PageStep(body, ""));
            else if (language == "text" && previous == "sh")
                steps[^1] = steps[^1] with { Output = body };
            previous = language;
        }

        return steps;
    }

    /// <summary>
    /// Returns the first line of <paramref name="shown"/> that <paramref name="actual"/> lacks, or null. Order matters, but
    /// column widths do not. A page may leave lines out, and <c>...</c> stands for any text within a line.
    /// </summary>
    public static string? FirstMissingLine(string shown, string actual)
    {
        string[] lines = Lines(actual);
        int next = 0;
        foreach (string line in Lines(shown).Where(line => line != "..."))
        {
            var pattern = new Regex($"^{string.Join(".*", line.Split("...").Select(Regex.Escape))}$");
            next = Array.FindIndex(lines, next, pattern.IsMatch) + 1;
            if (next == 0)
                return line;
        }

        return null;
    }

    private static string[] Lines(string text) => Padding().Replace(text, "$1")
        .Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    [GeneratedRegex(@"^ *```(?<language>[a-z]*)\n(?<body>.*?)^ *```|^#+ ", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex BlockOrHeading();

    [GeneratedRegex(@"([ ─-])\1+")]
    private static partial Regex Padding();
}
