using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Predastore.Host.Commands;
using Predastore.Testing;

namespace Predastore.Host.Tests.Commands;

/// <summary>
/// Parses the commands that messages, alerts and the console quote. A quotation may leave out required options and values, but
/// it may not contain a subcommand, option or word that its command rejects.
/// </summary>
public sealed partial class QuotedCommandSpecs : CommandSpecs
{
    private const string Value = "VALUE";

    [Theory]
    [InlineData("Predastore.Shards Predastore.Actors", "*.cs", 50)]
    [InlineData("Predastore.Http", "*.cs", 50)]
    [InlineData("Predastore.Host", "*.cs", 100)]
    [InlineData("Predastore.Http/Console/Page", "*", 3)]
    [InlineData("config/monitoring", "*", 5)]
    [InlineData("deploy/helm", "*", 2)]
    [InlineData("docs/guides", "*.md", 100)]
    [InlineData("docs", "compatibility.md", 10)]
    [InlineData("docs", "metrics.md", 10)]
    [InlineData("docs", "release-notes.md", 10)]
    public void Quoted_commands_should_parse(string directories, string pattern, int atLeast)
    {
        RootCommand root = CommandLine.Create(_runner.Context);
        (string File, string Line)[] quoted =
        [
            .. from directory in directories.Split(' ')
               from file in Directory.GetFiles(Path.Combine(Checkout.Root, directory), pattern, SearchOption.AllDirectories)
               where !file.Split(Path.DirectorySeparatorChar).Contains("obj")
               from line in CommandsIn(File.ReadAllText(file), root)
               select (Path.GetFileName(file), line),
        ];

        Assert.InRange(quoted.Length, atLeast, int.MaxValue);
        string[] wrong =
        [
            .. from one in quoted.DistinctBy(one => one.Line)
               from word in Rejected(one.Line, root)
               select $"{one.File}: 's3d {one.Line}' rejects {word}",
        ];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("\"run 's3d admin node \"\n + $\"retire --node {Of(\"a\")}'\"", "retire")]
    [InlineData("\"run 's3d server DIR --node 1'\"", "--node")]
    [InlineData("\"run 's3d repair'\"", "repair")]
    [InlineData("'Run s3d admin fsck --mend. Then wait.'", "--mend")]
    public void Wrong_quotation_should_be_found(string source, string word)
    {
        RootCommand root = CommandLine.Create(_runner.Context);

        Assert.Contains(word, Rejected(Assert.Single(CommandsIn(source, root)), root));
    }

    // Without quotes, only the name of a command tells a command line from a sentence about the program or its version.
    private static IEnumerable<string> CommandsIn(string source, RootCommand root)
    {
        string text = Concatenation().Replace(Comment().Replace(source, ""), "").Replace("{ThisProgram.Name}", "s3d");
        return from match in Quotation().Matches(text)
               let line = Placeholder().Replace(match.Groups["line"].Value, Value).Trim()
               let name = line.Split(' ')[0]
               where match.Groups["quote"].Success || (name != "version" && root.Subcommands.Any(command => command.Name == name))
               select line;
    }

    private static IEnumerable<string> Rejected(string line, RootCommand root)
    {
        ParseResult result = CommandLine.Parse(root, line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        // A placeholder may stand for a subcommand, and then nothing is known about the words after it.
        IEnumerable<string> unmatched = result.CommandResult.Command.Subcommands.Count > 0
            ? result.UnmatchedTokens.TakeWhile(word => word != Value)
            : result.UnmatchedTokens.Where(word => word != Value);
        return unmatched.Concat(result.CommandResult.Children.SelectMany(child => child.Tokens)
            .Where(token => token is { Type: TokenType.Argument, Value: ['-', '-', ..] }).Select(token => token.Value));
    }

    [GeneratedRegex(@"^\s*(//|/?\*).*", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex("""(["'`])\s*\+\s*\$?\1""")]
    private static partial Regex Concatenation();

    [GeneratedRegex("""(?:(?<quote>['`])|[\s("])s3d (?<line>(?:\{+[^{}\n]*\}+|\.\.\.|\.(?=\w)|[^'`"\\\n.,;()|<>#])+)""")]
    private static partial Regex Quotation();

    [GeneratedRegex(@"\$?\{+[^{}]*\}+|\$[A-Z]+|%[ds]|\.\.\.")]
    private static partial Regex Placeholder();
}
