using Predastore.Testing;

namespace Predastore.Host.Tests;

/// <summary>Reads a table of a Markdown file in the repository.</summary>
internal static class MarkdownTable
{
    /// <summary>The cells of each row of the first table whose header begins with these columns.</summary>
    public static string[][] Read(string file, params string[] columns)
    {
        string header = $"| {string.Join(" | ", columns)} |";
        string[][] rows =
        [
            .. File.ReadLines(Path.Combine(Checkout.Root, file))
                .SkipWhile(line => !line.StartsWith(header, StringComparison.Ordinal)).Skip(2)
                .TakeWhile(line => line.StartsWith('|'))
                .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries)),
        ];
        Assert.True(rows.Length > 0, $"{file} has no table that begins with {header}");
        return rows;
    }
}
