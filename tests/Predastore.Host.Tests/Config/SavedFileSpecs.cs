using System.Text;
using Predastore.Host.Config;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Host.Tests.Config;

/// <summary>Cluster files as editors, shells, browsers and chats leave them: the same cluster, or the true cause with its line.</summary>
public sealed class SavedFileSpecs : FolderSpecs
{
    private static readonly string Named = Sample.Three + "\n\n[cluster]\nname = \"Caf\u00E9 Z\u00FCrich\"\n";

    public static TheoryData<string, Func<string, byte[]>> SameFiles => new()
    {
        { "UTF-8", text => Encoding.UTF8.GetBytes(text) },
        { "UTF-8 with a mark", text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)] },
        { "UTF-16 with a mark", text => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)] },
        { "UTF-16 without a mark", text => Encoding.Unicode.GetBytes(text) },
        { "big-endian UTF-16", text => [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(text)] },
        { "big-endian UTF-16 without a mark", text => Encoding.BigEndianUnicode.GetBytes(text) },
        { "UTF-32", text => [.. Encoding.UTF32.Preamble, .. Encoding.UTF32.GetBytes(text)] },
        { "Windows line ends", text => Encoding.UTF8.GetBytes(text.Replace("\n", "\r\n")) },
        { "old Mac line ends", text => Encoding.UTF8.GetBytes(text.Replace("\n", "\r")) },
        { "decomposed accents", text => Encoding.UTF8.GetBytes(text.Replace("\u00E9", "e\u0301").Replace("\u00FC", "u\u0308")) },
        { "spaces at line ends", text => Encoding.UTF8.GetBytes(text.Replace("\n", "  \n")) },
    };

    [Theory]
    [MemberData(nameof(SameFiles))]
    public void File_in_another_form_should_be_the_same_cluster(string form, Func<string, byte[]> save)
    {
        File.WriteAllBytes(Temp["x.toml"], save(Named));

        ClusterFile file = ClusterFile.Load(Temp["x.toml"]);

        Assert.True(file.Name == "Caf\u00E9 Z\u00FCrich", form);
        Assert.Equal(ClusterFile.Parse(Named, "x.toml").SharedDigest(), file.SharedDigest());
    }

    /// <summary>What was typed or pasted, what became of it, the line that must be named, and words that must be said.</summary>
    public static TheoryData<string, string, int, string> Mistakes => new()
    {
        { "version = 1", "```toml\nversion = 1", 1, "Markdown code fence" },
        { "version = 1", "version\u00A0= 1", 1, "no-break space (U+00A0) after 'version'" },
        { "version = 1", "version = 1\u200B", 1, "invisible character (U+200B) after 'version'" },
        { "version = 1", "version \uFF1D 1", 1, "(U+FF1D)" },
        { "version = 1", "version: 1", 1, "write version = ..." },
        { "version = 1", "<<<<<<< HEAD\nversion = 1", 1, "merge conflict" },
        { "region = \"eu-west-1\"", "region = \u201Ceu-west-1\u201D", 2, "typographic quote (U+201C) after 'region'" },
        { "region = \"eu-west-1\"", "region = eu-west-1", 2, "the value of 'region' is text without quotes" },
        { "region = \"eu-west-1\"", "region = \"eu-west-1", 2, "has no closing quote" },
        { "region = \"eu-west-1\"", "region =", 2, "'region' has no value" },
        { "region = \"eu-west-1\"", "region = \"eu-west-1\" (Ireland)", 2, "something follows the closing quote" },
        { "path = \"disk-2\"", "path = \"D:\\data\\disk\"", 36, "a backslash in the text of 'path'" },
    };

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void Mistake_should_be_named_with_its_line(string text, string typed, int line, string words)
    {
        Assert.Contains(text, Sample.Three);
        var e = Assert.Throws<ClusterFileException>(() => ClusterFile.Parse(Sample.Three.Replace(text, typed), "x.toml"));

        Assert.StartsWith($"x.toml:{line}: ", e.Message);
        Assert.Contains(words, e.Message);
    }

    [Fact]
    public void Fence_around_a_file_should_be_named_at_its_first_line()
    {
        var e = Assert.Throws<ClusterFileException>(() => ClusterFile.Parse($"```\n{Sample.Three}\n```\n", "x.toml"));

        Assert.StartsWith("x.toml:1: this line is a Markdown code fence", e.Message);
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public void Legacy_encoding_should_be_named_with_the_line_of_its_first_letter(string lineEnd)
    {
        // Latin-1, as Windows code pages have these letters too.
        File.WriteAllBytes(Temp["x.toml"], Encoding.Latin1.GetBytes(Named.Replace("\n", lineEnd)));

        var e = Assert.Throws<ClusterFileException>(() => ClusterFile.Load(Temp["x.toml"]));

        Assert.Equal(
            $"{Temp["x.toml"]}:51: the line is not UTF-8: byte 0xE9 at column 12 is invalid; save the file as UTF-8", e.Message);
    }

    [Fact]
    public void File_that_is_empty_or_binary_should_say_so()
    {
        File.WriteAllBytes(Temp["x.toml"], []);
        Assert.Contains("x.toml:1: the file is empty", Assert.Throws<ClusterFileException>(() => ClusterFile.Load(Temp["x.toml"])).Message);
        File.WriteAllBytes(Temp["x.toml"], "version = 1\nregion\0"u8.ToArray());
        Assert.Contains("x.toml:2: the line has a zero byte", Assert.Throws<ClusterFileException>(() => ClusterFile.Load(Temp["x.toml"])).Message);
    }
}
