using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Predastore.Testing;

namespace Predastore.Host.Tests.Client;

/// <summary>The doc comments of the records and enums in some folders, as Markdown. The build writes no XML.</summary>
internal sealed partial class SourceComments(params string[] folders)
{
    private readonly string[] _files =
    [
        .. folders.SelectMany(folder
            => Directory.EnumerateFiles(Path.Combine(Checkout.Root, folder), "*.cs", SearchOption.AllDirectories))
            .Select(File.ReadAllText),
    ];

    /// <summary>The summary of a type; empty if it has none.</summary>
    public string Of(Type type) => Element(Find(type).Comment, "summary");

    /// <summary>What the comment of a property, or of the parameter that makes it, says.</summary>
    public string Of(Type type, string member)
    {
        (string comment, string body) = Find(type);
        Match own = Regex.Match(
            body, $@"((?:^ *///.*\n)+)(?: *\[.*\n)* *public [^(=\n]* {member}\s+(?:\{{|=>)", RegexOptions.Multiline);
        return own.Success ? Element(own.Groups[1].Value, "summary") : Element(comment, $"param name=\"{member}\"");
    }

    private (string Comment, string Body) Find(Type type)
    {
        Match? found = _files.Where(text => text.Contains($"namespace {type.Namespace};", StringComparison.Ordinal))
            .SelectMany(text => Declaration().Matches(text)).FirstOrDefault(match => match.Groups["name"].Value == type.Name);
        return (found?.Groups["comment"].Value ?? "", found?.Groups["body"].Value ?? "");
    }

    private static string Element(string comment, string opening)
    {
        string text = Regex.Match(LineStart().Replace(comment, " "), $"<{opening}>(.*?)</(?:summary|param)>").Groups[1].Value;
        return WebUtility.HtmlDecode(Code().Replace(text, code => $"`{code.Groups[1]}{InJson(code.Groups[2].Value)}`")).Trim();
    }

    // Comments refer to members, whose names differ in JSON.
    private static string InJson(string reference) => JsonNamingPolicy.CamelCase.ConvertName(reference.Split('.')[^1]);

    [GeneratedRegex(
        @"^(?<comment>(///.*\n)*)(\[.*\n)*public (sealed record|abstract record|enum) (?<name>\w+)"
        + @"(?<body>.*\n([ {].*\n|\n(?= ))*)",
        RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"\s*///\s*")]
    private static partial Regex LineStart();

    [GeneratedRegex(@"<c>(.*?)</c>|<\w+ \w+=""(.*?)""/>")]
    private static partial Regex Code();
}
