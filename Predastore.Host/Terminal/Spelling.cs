namespace Predastore.Host.Terminal;

/// <summary>Guesses which name a mistyped word stands for.</summary>
internal static class Spelling
{
    private const int EditsMax = 2, PrefixCharsMin = 3;

    private static readonly string[][] Synonyms =
    [
        ["add", "create", "set", "new", "make", "mb"], ["remove", "delete", "del"], ["show", "status", "list", "info", "get"],
    ];

    /// <summary>Null if no name is close.</summary>
    public static string? Closest(string word, IReadOnlyCollection<string> names)
    {
        string typed = Bare(word);
        int limit = Math.Min(EditsMax, typed.Length / 3);
        return Synonyms.FirstOrDefault(group => group.Contains(word))?.FirstOrDefault(names.Contains)
            ?? names.Where(name => Distance(typed, Bare(name)) <= limit).MinBy(name => Distance(typed, Bare(name)))
            ?? names.FirstOrDefault(
                name => typed.Length >= PrefixCharsMin && Bare(name).StartsWith(typed, StringComparison.Ordinal));
    }

    private static string Bare(string word) => word.TrimStart('-').ToUpperInvariant();

    // The edit distance, in which swapping two adjacent letters is one edit.
    private static int Distance(string a, string b)
    {
        int[] older = [], previous = [.. Enumerable.Range(0, b.Length + 1)];
        for (int i = 0; i < a.Length; i++)
        {
            int[] row = new int[b.Length + 1];
            row[0] = i + 1;
            for (int j = 0; j < b.Length; j++)
            {
                row[j + 1] = Math.Min(Math.Min(row[j], previous[j + 1]) + 1, previous[j] + (a[i] == b[j] ? 0 : 1));
                if (i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j])
                    row[j + 1] = Math.Min(row[j + 1], older[j - 1] + 1);
            }

            (older, previous) = (previous, row);
        }

        return previous[^1];
    }
}
