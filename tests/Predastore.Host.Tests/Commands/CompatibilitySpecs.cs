using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Serialization.Metadata;
using Predastore.Host.Commands;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Commands;

/// <summary>Scripts that were written for a release keep working. The lists in <c>golden</c> come from that release.</summary>
public sealed class CompatibilitySpecs
{
    [Fact]
    public void Every_command_and_option_of_0_3_0_should_still_parse()
    {
        using var runner = new CommandRunner();
        RootCommand root = CommandLine.Create(runner.Context);
        IGrouping<string, OldOption>[] commands =
            [.. Golden("commands-0.3.0.txt").Select(OldOption.Parse).GroupBy(option => option.Command)];
        Assert.True(commands.Length > 100);

        Assert.All(commands.SelectMany(command => command, (command, option) => (command, option)), one =>
        {
            OldOption option = one.option;
            IEnumerable<string> required = one.command.Where(other => other.IsRequired && other != option)
                .SelectMany(other => other.Words(other.Names[0]));
            Assert.All(option.Names, name =>
            {
                ParseResult result = root.Parse([.. option.Command.Split(' ').Skip(1), .. required, .. option.Words(name)]);
                Assert.Empty(result.Errors);
                Assert.Equal(option.Command.Split(' ').Length, Depth(result.CommandResult));
                if (name != OldOption.None)
                    Assert.Equal(option.Arity, ArityOf(result.CommandResult.Command, name));
            });
        });
    }

    // The parser ends a list of values at the name of a subcommand, so a new subcommand there breaks scripts.
    [Fact]
    public void Only_known_commands_should_have_both_subcommands_and_lists_of_values()
    {
        using var runner = new CommandRunner();

        IEnumerable<string> found = Tree(CommandLine.Create(runner.Context))
            .Where(command => command.Arguments.Count > 0 || command.Options.Any(option => option.AllowMultipleArgumentsPerToken))
            .SelectMany(command => command.Subcommands.SelectMany(
                child => child.Aliases.Append(child.Name).Select(name => $"{command.Name} {name}")));

        Assert.Equal(
            [
                "grow finish", "restore cluster-file", "restore from-disks", "restore list-copies", "restore metadata",
                "restore node", "restore object", "restore server",
            ],
            found.Order(StringComparer.Ordinal));

        static IEnumerable<Command> Tree(Command command) => command.Subcommands.SelectMany(Tree).Append(command);
    }

    [Fact]
    public void Status_json_should_keep_every_field_of_0_3_0()
    {
        string[] old = Golden("status-fields-0.3.0.txt");
        Assert.Contains("nodes[].jobs[].state string", old);

        Assert.Empty(old.Except(Fields("", ClusterStatusJson.Default.ClusterStatus)));
    }

    private static string[] Golden(string name)
        => [.. File.ReadLines(Path.Combine(Repository.Root, "tests", "Predastore.Host.Tests", "golden", name))
            .Where(line => !line.StartsWith('#'))];

    private static int Depth(SymbolResult? result) => result is null ? 0 : 1 + Depth(result.Parent);

    private static string ArityOf(Command command, string name)
    {
        ArgumentArity arity = name[0] is '-' or '/'
            ? command.Options.Single(option => option.Name == name || option.Aliases.Contains(name)).Arity
            : command.Arguments.Single().Arity;
        return $"{arity.MinimumNumberOfValues}..{(arity.MaximumNumberOfValues > 1 ? "n" : $"{arity.MaximumNumberOfValues}")}";
    }

    private static IEnumerable<string> Fields(string path, JsonTypeInfo type) => type.Kind switch
    {
        JsonTypeInfoKind.Object => type.Properties.Where(property => property.Get is not null).SelectMany(
            property => Fields($"{path}.{property.Name}".TrimStart('.'), type.Options.GetTypeInfo(property.PropertyType))),
        JsonTypeInfoKind.Enumerable => Fields($"{path}[]", type.Options.GetTypeInfo(type.ElementType!)),
        _ => [$"{path} {JsonTypeOf(Nullable.GetUnderlyingType(type.Type) ?? type.Type)}"],
    };

    private static string JsonTypeOf(Type type) => type switch
    {
        _ when type == typeof(bool) => "boolean",
        { IsPrimitive: true } => "number",
        _ => "string",
    };

    /// <summary>A line of the list; its header describes the columns.</summary>
    private sealed record OldOption(string Command, string[] Names, string Arity, bool IsRequired, string Sample)
    {
        public const string None = "-";

        public static OldOption Parse(string line)
        {
            string[] columns = line.Split(" | ");
            return new(columns[0], columns[1].Split(' '), columns[2], columns[3] == "required", columns[4]);
        }

        public IEnumerable<string> Words(string name)
            => Sample == None ? [] : Sample.Split(' ').Select(word => word == Names[0] ? name : word);
    }
}
