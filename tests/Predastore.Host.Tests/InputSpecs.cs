using System.Text.RegularExpressions;
using Predastore.Testing;

namespace Predastore.Host.Tests;

/// <summary>Only the inputs know how a node was started, and only the list of features knows the features.</summary>
public sealed class InputSpecs
{
    private static readonly string Root = Path.Combine(Checkout.Root, "Predastore.Host");

    // The two inputs, the definition that stores what they said, and the commands that read or write a cluster file.
    private static readonly string[] Inputs =
    [
        "Deployment/Server/", "Deployment/Directories/", "Deployment/ClusterFiles/", "Deployment/Definition/",
        "Config/ClusterFile", "Config/FileSetting.cs", "Setup/", "Restores/", "Commands/",
        "Client/StatusTarget.cs", "Client/Profiles/",
    ];

    [Theory]
    [InlineData(@"(?<![\w.])ClusterFile\b(?! =)|\bFileSetting\b|\bServerSettings?\b|\b(File|Server)Input\b")]
    [InlineData(@"\b(IsAlone|IsFromFile|IsServerCluster|HasFileNodes)\b(?! = )|\bStartedAs (is|==|!=|switch)")]
    public void Only_an_input_should_know_the_mode(string question)
    {
        Assert.NotEmpty(Find(question, "Deployment/"));
        AssertNone(
            Find(question, "").Where(line => !Inputs.Any(input => line.StartsWith(input, StringComparison.Ordinal))),
            "Add a fact to InputFacts, or a method to MemberInput.");
    }

    [Fact]
    public void Node_should_name_no_feature()
    {
        string[] features =
            [.. Directory.EnumerateDirectories(Path.Combine(Root, "Features")).Select(path => Path.GetFileName(path))];

        Assert.Contains("Ldap", features);
        Assert.All(features, name => Assert.NotEmpty(Find($@"Features\.{name};", "Features/NodeFeatures.cs")));
        AssertNone(Find(@"Host\.Features\.\w|\b(?!Node)[A-Z]\w+Feature\(", "Nodes/RunningNode.cs"), "Use NodeFeature.");
    }

    private static void AssertNone(IEnumerable<string> lines, string advice)
        => Assert.False(lines.Any(), $"{advice}\n{string.Join('\n', lines)}");

    private static IEnumerable<string> Find(string pattern, string prefix) =>
        from file in Directory.EnumerateFiles(Root, "*.cs", SearchOption.AllDirectories)
        let name = Path.GetRelativePath(Root, file).Replace('\\', '/')
        where name.StartsWith(prefix, StringComparison.Ordinal) && name.Split('/')[0] is not ("bin" or "obj")
        from line in File.ReadLines(file)
        where !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && Regex.IsMatch(line, pattern)
        select $"{name}: {line.Trim()}";
}
