using System.Diagnostics;
using System.Text;
using Predastore.Testing;

namespace Predastore.Shards.Tests;

/// <summary>Quoted values, as a real shell reads them.</summary>
public sealed class ShellTextSpecs
{
    [Theory]
    [InlineData("2027/cat.jpg", "2027/cat.jpg")]
    [InlineData("", "\"\"")]
    [InlineData("my disk", "\"my disk\"")]
    [InlineData("it's $5!", @"'it'\''s $5!'")]
    [InlineData("two\nlines\u202E", @"$'two\012lines\342\200\256'")]
    public void Word_should_have_the_simplest_form_that_is_safe(string value, string word)
        => Assert.Equal(word, ShellText.Word(value));

    [Fact]
    public async Task Shell_with_history_expansion_should_read_every_word_as_its_value()
    {
        string[] pieces = [.. "a1 !#;'\"\\$`(){}*?~^=&|<\n\t\u001Bä\u202E".Select(letter => $"{letter}"), "!!", "$(echo)", "🙂"];
        var random = new Random(1);
        string[] values = [.. Enumerable.Range(0, 2000).Select(_ => string.Concat(random.GetItems(pieces, random.Next(7))))];

        var start = new ProcessStartInfo("bash") { RedirectStandardInput = true, RedirectStandardOutput = true };
        (start.StandardInputEncoding, start.StandardOutputEncoding) = (new UTF8Encoding(false), Encoding.UTF8);
        start.Environment["HISTFILE"] = "";
        using Process shell = Process.Start(start)!;
        Task<string> printed = shell.StandardOutput.ReadToEndAsync();
        await shell.StandardInput.WriteAsync("set -o history -o histexpand\n" + string.Concat(
            values.Chunk(4).Select(line => $"printf '%s\\0' {string.Join(' ', line.Select(ShellText.Word))}\n")));
        shell.StandardInput.Close();

        Assert.Equal(values, (await printed.WaitAsync(WaitLimit.Seconds(60))).Split('\0')[..^1]);
    }
}
