using System.CommandLine;
using System.Text.Json.Nodes;
using Predastore.Host.Commands;
using Predastore.Host.Commands.Help;
using Predastore.Host.Config;

namespace Predastore.Host.Tests.Commands;

public sealed class HelpSpecs : CommandSpecs
{
    [Fact]
    public void Every_command_should_have_an_example()
    {
        RootCommand root = CommandLine.Create(_runner.Context);
        var examples = new CommandExamples(root);

        // A command whose options are all hidden runs only for older scripts. Its subcommands have the examples.
        string[] without = [.. CommandReference.All(root)
            .Where(one => one.Command.Options.Count == 0 || one.Command.Options.Any(option => !option.Hidden))
            .Where(one => one.Command.Action is not null && !examples.Of(one.Command).Any()).Select(one => one.Path)];

        Assert.True(without.Length == 0, $"Add Examples to the contract or to examples.txt for: {string.Join(", ", without)}");
    }

    [Fact]
    public void Every_example_should_parse_as_the_command_that_shows_it()
    {
        RootCommand root = CommandLine.Create(_runner.Context);
        var examples = new CommandExamples(root);

        Assert.All(CommandExamples.Lines(), line =>
        {
            Assert.StartsWith("s3d ", line, StringComparison.Ordinal);
            ParseResult result = CommandLine.Parse(root, [.. line.Split(' ').Skip(1).Select(word => word.Trim('\''))]);
            Assert.Empty(result.Errors);
            Assert.Contains(line, examples.Of(result.CommandResult.Command));
        });
    }

    [Fact]
    public void Help_of_every_command_should_end_with_examples()
    {
        RootCommand root = CommandLine.Create(_runner.Context);

        Assert.All(CommandReference.All(root), one =>
        {
            _runner.Out.GetStringBuilder().Clear();
            ParseResult result = root.Parse([.. one.Path.Split(' ').Skip(1), "--help"]);
            Assert.Empty(result.Errors);
            Assert.Equal(0, result.Invoke());
            Assert.Matches($"\nExamples:\n  {one.Path}[ \n]", _runner.Out.ToString());
        });
    }

    [Theory]
    [InlineData("admin move cut", "s3d admin migrate cutover")]
    [InlineData("admin site promote", "s3d admin site failover")]
    [InlineData("admin site switch", "s3d admin site switchover")]
    [InlineData("site promote", "s3d site failover")]
    [InlineData("admin census", "s3d admin fsck")]
    [InlineData("admin code set", "s3d admin erasure set")]
    [InlineData("admin storage drain", "s3d admin disk drain")]
    [InlineData("admin master-key use", "s3d admin master-key rotate")]
    [InlineData("admin session end", "s3d admin session revoke")]
    public async Task Former_name_should_lead_to_the_help_of_the_standard_name(string former, string standard)
    {
        Assert.Equal(0, await _runner.RunAsync([.. former.Split(' '), "--help"]));

        Assert.Contains($"Usage:\n  {standard} ", _runner.Out.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("admin", "fsck, census")]
    [InlineData("setup", "--witness, --voter HOST")]
    [InlineData("admin node remove", "--allow-reduced-redundancy, --fewer")]
    public async Task Help_should_show_the_standard_name_first(string command, string names)
    {
        await _runner.RunAsync([.. command.Split(' '), "-h"]);

        Assert.Contains($"\n  {names}", _runner.Out.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "server", "setup")]
    [InlineData("admin", "user", "replica")]
    [InlineData("restore", "object", "from-disks")]
    public async Task Help_should_list_each_command_once_and_the_older_ones_last(string path, string current, string older)
    {
        string[] words = path.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        await _runner.RunAsync([.. words, "--help"]);
        string[] parts = _runner.Out.ToString().Split("\nExamples:")[0].Split("\nOlder commands");

        Assert.Contains($"\n  {current} ", parts[0], StringComparison.Ordinal);
        Assert.Contains($"\n  {older} ", parts[1], StringComparison.Ordinal);
        Assert.False(
            parts[0].Contains(CommandGroups.Unplaced, StringComparison.Ordinal),
            $"Add the new command to a line of CommandGroups.cs:{parts[0].Split(CommandGroups.Unplaced)[^1]}");
        Assert.All(
            CommandLine.Create(_runner.Context).Parse(words).CommandResult.Command.Subcommands,
            child => Assert.Single(string.Concat(parts).Split('\n'), line => line.Split(' ', ',') is ["", "", var name, ..]
                && name == child.Name));
    }

    [Fact]
    public async Task Version_should_be_printed_without_a_cluster()
    {
        Assert.Equal(0, await _runner.RunAsync("version", "--json"));
        string version = (string)JsonNode.Parse(_runner.Out.ToString())!["version"]!;

        Assert.Matches(@"^\d+\.\d+\.\d+", version);
        Assert.Equal(0, await _runner.RunAsync("version"));
        Assert.Contains($"s3d {version} for linux-", _runner.Out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Usage_error_should_point_to_the_help_of_its_command()
        => Assert.Contains("'s3d admin disk drain --help'", await _runner.FailAsync(ExitCode.Usage, "admin", "disk", "drain"));
}
