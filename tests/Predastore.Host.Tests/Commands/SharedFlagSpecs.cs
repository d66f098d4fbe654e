using System.CommandLine;
using System.Globalization;
using Predastore.Host.Commands;
using Predastore.Host.Commands.Admin;

namespace Predastore.Host.Tests.Commands;

/// <summary>Flags that many commands have take the same values in all of them.</summary>
public sealed class SharedFlagSpecs : CommandSpecs
{
    [Theory]
    [InlineData("--timeout --drain-seconds --stop-grace", "90", 90)]
    [InlineData("--timeout --drain-seconds --stop-grace --for --slower --slow-request", "1.5m", 90)]
    [InlineData("--timeout --drain-seconds --stop-grace --for --slower --slow-request", "1d", 86_400)]
    [InlineData("--timeout --drain-seconds --stop-grace --for --slower --slow-request", "1h30m", 5400)]
    [InlineData("--for --slower --slow-request", "250ms", 0.25)]
    public void Duration_should_mean_the_same_in_every_command(string flags, string text, double seconds)
    {
        RootCommand root = CommandLine.Create(_runner.Context);
        Assert.All(flags.Split(' '), flag =>
        {
            (string Path, Option Option)[] uses = [.. OptionsOf(root, "").Where(use => use.Option.Name == flag)];
            Assert.NotEmpty(uses);
            Assert.All(uses, use =>
            {
                object value = root.Parse($"{use.Path} {flag} {text}").GetResult(use.Option)!.GetValueOrDefault<object>();
                Assert.Equal(
                    seconds, value is TimeSpan span ? span.TotalSeconds : Convert.ToDouble(value, CultureInfo.InvariantCulture));
            });
        });
    }

    [Theory]
    [InlineData("wait --config none.toml --timeout soon", "--timeout soon is not a valid duration")]
    [InlineData("admin site rejoin --timeout 1500ms", "whole seconds")]
    [InlineData("admin site rejoin --timeout 99999d", "--timeout 99999d")]
    [InlineData("admin trace --slower 500", "a number with ms, s, m, h or d")]
    [InlineData("admin trace --for 2d", "at most 24h")]
    public void Wrong_duration_should_be_refused_with_the_syntax(string words, string expected)
        => Assert.Contains(
            CommandLine.Create(_runner.Context).Parse(words).Errors,
            error => error.Message.Contains(expected, StringComparison.Ordinal));

    [Theory]
    [InlineData("admin limit user --bytes 10MB/s", true)]
    [InlineData("admin migrate start --bytes-per-second 10MiB/s", true)]
    [InlineData("admin limit user --bytes 10Mb/s", false)]
    [InlineData("admin quota set --bytes 10MB/s", false)]
    public void Only_a_rate_should_take_bytes_per_second(string words, bool isValid) => Assert.Equal(
        isValid,
        !CommandLine.Create(_runner.Context).Parse(words).Errors
            .Any(one => one.Message.Contains("/s", StringComparison.Ordinal)));

    [Fact]
    public void Secret_file_should_lose_its_spaces_and_a_list_of_keys_should_not()
    {
        using var temp = new TempFolder();
        string file = temp.Write("file", "a b \r\n");

        Assert.Equal("a b", RequestOptions.Content("--file", file));
        Assert.Equal("a b ", RequestOptions.Content("--file", file, keepsSpaces: true));
    }

    [Fact]
    public void Yes_should_answer_the_prompt_of_a_restore_and_override_no_check()
    {
        Option[] options = [.. OptionsOf(CommandLine.Create(_runner.Context), "").Select(use => use.Option)];
        Assert.Equal(["--accept-loss"], options.Where(one => one.Aliases.Contains("--yes")).Select(one => one.Name).Distinct());
        Assert.All(options.Where(one => one.Name == "--accept-loss"), one => Assert.Contains("--yes", one.Aliases));
    }

    private static IEnumerable<(string Path, Option Option)> OptionsOf(Command command, string path)
        => command.Options.Select(option => (path, option))
            .Concat(command.Subcommands.SelectMany(below => OptionsOf(below, $"{path} {below.Name}")));
}
