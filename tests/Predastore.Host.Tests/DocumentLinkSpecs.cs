using System.Text.RegularExpressions;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests;

/// <summary>What Markdown files link to or name, and the pages that code and deployment files name, must exist.</summary>
public sealed partial class DocumentLinkSpecs
{
    private static readonly string[] GeneratedFolders = ["bin", "obj", "artifacts", "node_modules", "TestResults", ".git"];

    private static readonly string[] SourceExtensions =
        ["", ".cs", ".conf", ".js", ".json", ".proto", ".service", ".sh", ".toml", ".tpl", ".txt", ".yaml", ".yml"];

    [Fact]
    public void Relative_links_in_markdown_should_resolve()
    {
        (string File, string Target)[] links =
        [
            .. from file in MarkdownFiles()
               from target in LinksIn(File.ReadAllText(file))
               select (file, target),
        ];

        AssertResolved(links, file => Path.GetDirectoryName(file)!);
    }

    // scripts/package.sh ships only docs and SECURITY.md.
    [Fact]
    public void Packaged_pages_should_link_only_to_packaged_files()
    {
        string docs = Path.Combine(Checkout.Root, "docs"), security = Path.Combine(Checkout.Root, "SECURITY.md");

        Assert.Empty(
            from file in MarkdownFiles().Where(IsPackaged)
            from target in LinksIn(File.ReadAllText(file))
            where target[0] != '#' && !IsPackaged(Path.GetFullPath(target.Split('#')[0], Path.GetDirectoryName(file)!))
            select $"{file}: {target}");

        bool IsPackaged(string path) => path == security || path.StartsWith(docs, StringComparison.Ordinal);
    }

    [Fact]
    public void Pages_named_in_source_and_deployment_files_should_exist()
    {
        (string File, string Target)[] links =
        [
            .. from file in Files(Checkout.Root)
               where SourceExtensions.Contains(Path.GetExtension(file))
               from match in PagePath().Matches(File.ReadAllText(file))
               select (file, "docs/" + match.Groups[1].Value),
        ];

        AssertResolved(links, _ => Checkout.Root);
    }

    [Fact]
    public void Long_tests_named_in_markdown_should_exist()
    {
        string listed = string.Concat(
            from file in Files(Path.Combine(Checkout.Root, "tests"))
            where file.EndsWith("Specs.cs", StringComparison.Ordinal)
            from match in LongTests().Matches(File.ReadAllText(file))
            select $"{file[..^"cs".Length].Replace('/', '.')}{match.Groups[1].Value}\n");
        string[] words =
        [
            .. from file in MarkdownFiles()
               from match in LongTestWords().Matches(File.ReadAllText(file))
               from word in match.Groups[1].Captures
               select word.Value,
        ];

        Assert.NotEmpty(words);
        Assert.DoesNotContain(words, word => !listed.Contains(word, StringComparison.Ordinal));
    }

    [Fact]
    public void Anchors_should_be_those_that_GitHub_generates() => Assert.Equal(
        ["rs-erasure-coding", "from-020", "from-020-1", "use-index_path"],
        AnchorsIn("# `[rs]`: erasure coding\n## From 0.2.0\n```sh\n# comment\n```\n## From 0.2.0\n### Use [index_path](a.md)\n"));

    [Fact]
    public void Links_should_leave_out_code_and_absolute_addresses() => Assert.Equal(
        ["a.md#b", "#c", "d.png"],
        LinksIn("[`a`](a.md#b) [c](#c) `[x](y)` [e](https://example.com) <img src=\"d.png\">\n```\n[x](z)\n```\n"));

    private static void AssertResolved((string File, string Target)[] links, Func<string, string> baseFolderOf)
    {
        string[] broken =
        [
            .. links.Where(link => !Resolves(link.File, baseFolderOf(link.File), link.Target))
                .Select(link => $"{Path.GetRelativePath(Checkout.Root, link.File)}: {link.Target}").Distinct(),
        ];

        Assert.NotEmpty(links);
        Assert.True(broken.Length == 0, $"These links are broken:\n{string.Join('\n', broken)}");
    }

    private static bool Resolves(string file, string baseFolder, string target)
    {
        string[] parts = target.Split('#', 2);
        string path = parts[0].Length == 0 ? file : Path.Combine(baseFolder, Uri.UnescapeDataString(parts[0]));
        return parts is [_, var anchor] && Path.GetExtension(path) == ".md"
            ? File.Exists(path) && AnchorsIn(File.ReadAllText(path)).Contains(anchor)
            : Path.Exists(path);
    }

    private static IEnumerable<string> LinksIn(string markdown)
        => Link().Matches(InlineCode().Replace(CodeBlock().Replace(markdown, ""), ""))
            .Select(match => match.Groups["target"].Value).Where(target => !target.Contains(':', StringComparison.Ordinal));

    private static IEnumerable<string> AnchorsIn(string markdown) => Heading().Matches(CodeBlock().Replace(markdown, ""))
        .Select(match => Punctuation().Replace(Link().Replace(match.Groups[1].Value, ""), ""))
        .Select(title => title.ToLowerInvariant().Replace(' ', '-'))
        .GroupBy(anchor => anchor)
        .SelectMany(same => same.Select((anchor, index) => index == 0 ? anchor : $"{anchor}-{index}"));

    private static IEnumerable<string> MarkdownFiles() => Files(Checkout.Root).Where(file => Path.GetExtension(file) == ".md");

    // A directory with _predastore in it holds the data of a server that was started in the clone.
    private static IEnumerable<string> Files(string folder) => Directory.EnumerateFiles(folder).Concat(
        Directory.EnumerateDirectories(folder)
            .Where(child => !GeneratedFolders.Contains(Path.GetFileName(child)))
            .Where(child => !Path.Exists(Path.Combine(child, "_predastore")))
            .SelectMany(Files));

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("`[^`\n]*`")]
    private static partial Regex InlineCode();

    [GeneratedRegex("""\]\((?<target>[^)\s]+)\)|<img src="(?<target>[^"]+)["]""")]
    private static partial Regex Link();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();

    [GeneratedRegex(@"\bdocs/([\w/-]+\.md(?:#[\w-]+)?)")]
    private static partial Regex PagePath();

    [GeneratedRegex(@"""Tier"", ""Long""\)\]\s+public [\w ]+ (\w+)\(")]
    private static partial Regex LongTests();

    [GeneratedRegex(@"(?:test\.sh|\.ci/run) --long(?: ([\w.]+))+")]
    private static partial Regex LongTestWords();
}
