using System.Text.RegularExpressions;
using Predastore.Testing;

namespace Predastore.Host.Tests;

/// <summary>Tables that people write by hand must list exactly what the code has.</summary>
public sealed partial class ManualTableSpecs
{
    private static readonly string[] Projects = ["Shards", "Actors", "Http", "Host"];

    [Fact]
    public void Manual_should_describe_every_background_job_and_no_other()
    {
        (string Path, string Text)[] sources = [.. Sources()];
        IEnumerable<string> listed = MarkdownTable.Read("docs/reference/metrics.md", "Job")
            .SelectMany(row => Quoted().Matches(row[0])).Select(name => DocumentedPart().Replace(name.Groups[1].Value, " *"));
        IEnumerable<string> declared = sources.SelectMany(file => JobName().Matches(file.Text))
            .Select(name => InterpolatedPart().Replace(name.Groups["name"].Value, "*")).Distinct();

        AssertSame(declared, listed);

        // A job whose name is written in a new way would otherwise go unnoticed.
        Assert.Empty(sources.Where(file => JobEffects().IsMatch(file.Text) && !JobName().IsMatch(file.Text))
            .Select(file => file.Path));
    }

    [Fact]
    public void Readme_should_describe_every_kind_of_message_and_no_other()
    {
        IEnumerable<string> declared =
            from file in Sources()
            let isList = Path.GetFileName(file.Path) == "QuestionKinds.cs"
            from constant in Constant().Matches(file.Text)
            where isList || constant.Groups[1].Value is "MessageKind" or "SnapshotKind"
            select constant.Groups[2].Value;

        AssertSame(declared, MarkdownTable.Read("Predastore.Actors/Nodes/README.md", "Kind").Select(row => row[0]));
    }

    [Fact]
    public void Readme_of_the_cluster_tests_should_describe_every_directory_and_no_other()
    {
        const string Project = "tests/Predastore.Cluster.Tests";
        IEnumerable<string> directories = new DirectoryInfo(Path.Combine(Checkout.Root, Project)).EnumerateDirectories()
            .Where(directory => directory.EnumerateFiles("*", SearchOption.AllDirectories).Any())
            .Select(directory => directory.Name).Except(["bin", "obj", "TestResults"]);

        AssertSame(directories, MarkdownTable.Read($"{Project}/README.md", "Directory").Select(row => row[0].Trim('`')));
    }

    private static void AssertSame(IEnumerable<string> inCode, IEnumerable<string> inTable)
    {
        (string[] code, string[] table) = ([.. inCode], [.. inTable]);
        Assert.True(
            code.Order(StringComparer.Ordinal).SequenceEqual(table.Order(StringComparer.Ordinal)),
            $"The table must have each once. It lacks: {string.Join(", ", code.Except(table))}. "
            + $"The code lacks: {string.Join(", ", table.Except(code))}.");
    }

    private static IEnumerable<(string Path, string Text)> Sources()
        => from project in Projects
           let root = Path.Combine(Checkout.Root, $"Predastore.{project}")
           from path in Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
           where Path.GetRelativePath(root, path).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj")
           select (path, File.ReadAllText(path));

    // The name stands before the effects or the place of the job, in a constant, or in a call of a factory.
    [GeneratedRegex("""
        "(?<name>[^"\n]+)"(?=(?:\s+:\s+"[^"\n]+")?,\s+Job(?:Effects|Place)\.(?!\w+\s=>))
        | (?:JobName\s=\s|JobOf\(\s*(?:rows,\s+)?)"(?<name>[^"\n]+)"
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex JobName();

    [GeneratedRegex(@",\s+JobEffects\.")]
    private static partial Regex JobEffects();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex InterpolatedPart();

    [GeneratedRegex(@" (N|\.\.\.)$")]
    private static partial Regex DocumentedPart();

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"const uint (\w+) = (\d+);")]
    private static partial Regex Constant();
}
