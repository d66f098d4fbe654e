using System.Text.RegularExpressions;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests;

/// <summary>
/// The parts of a partial class share all their state, so a limit on the size of files does not keep a class small. This limit
/// counts all hand-written files that declare a type.
/// </summary>
public sealed partial class TypeSizeSpecs
{
    private const int LinesMax = 2300;

    [Theory]
    [InlineData("Shards")]
    [InlineData("Actors")]
    [InlineData("Http")]
    [InlineData("Host")]
    public void Type_should_stay_within_the_line_limit_across_its_files(string project)
    {
        string root = Path.Combine(Checkout.Root, $"Predastore.{project}");
        Dictionary<string, int> sizes = LinesByType(Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
            .Where(file => Path.GetRelativePath(root, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj"))
            .Select(File.ReadAllText));

        Assert.NotEmpty(sizes);
        string[] tooLarge = [.. sizes.Where(type => type.Value > LinesMax).Select(type => $"{type.Key}: {type.Value} lines")];
        Assert.True(tooLarge.Length == 0, $"A type has at most {LinesMax} lines. Extract a class that owns its state; "
            + $"another partial file does not help.\n{string.Join('\n', tooLarge)}");
    }

    [Fact]
    public void Files_of_one_type_should_be_added_up_within_their_namespace()
    {
        Dictionary<string, int> sizes = LinesByType(
        [
            "namespace A;\ninternal sealed partial class Big\n{\n    private class Nested;\n}\n",
            "namespace A;\n// class Comment\npartial class Big;\n",
            "namespace B;\npublic readonly record struct Big(int Size);\n",
        ]);

        Assert.Equal(new Dictionary<string, int> { ["A.Big"] = 8, ["B.Big"] = 2 }, sizes);
    }

    // A file counts in full for each type that it declares, and a nested type counts for the type around it.
    private static Dictionary<string, int> LinesByType(IEnumerable<string> files) => new(
        files.SelectMany(TypesOf, (text, type) => (Type: type, Lines: text.AsSpan().Count('\n')))
            .AggregateBy(part => part.Type, 0, (sum, part) => sum + part.Lines));

    private static IEnumerable<string> TypesOf(string text)
    {
        string scope = Namespace().Match(text).Groups[1].Value;
        return TopLevelType().Matches(text).Select(type => $"{scope}.{type.Groups[1].Value}").Distinct();
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^(?:[a-z]+ )*(?:class|struct|interface|record) ([A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TopLevelType();
}
