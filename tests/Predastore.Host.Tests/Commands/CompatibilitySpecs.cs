using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Predastore.Host.Commands;
using Predastore.Http.Admin;
using Predastore.Testing;

namespace Predastore.Host.Tests.Commands;

/// <summary>Scripts that were written for a release keep working. The lists in <c>golden</c> come from that release.</summary>
public sealed class CompatibilitySpecs
{
    public static TheoryData<string> CommandLists => ListsOf("commands");

    public static TheoryData<string> StatusLists => ListsOf("status-fields");

    public static TheoryData<string> AdminLists => ListsOf("admin-fields");

    private static string Folder => Path.Combine(Checkout.Root, "tests", "Predastore.Host.Tests", "golden");

    [Theory]
    [MemberData(nameof(CommandLists))]
    public void Every_command_and_option_of_a_release_should_still_parse(string list)
    {
        using var runner = new CommandRunner();
        RootCommand root = CommandLine.Create(runner.Context);
        IGrouping<string, OldOption>[] commands = [.. Golden(list).Select(OldOption.Parse).GroupBy(option => option.Command)];
        Assert.True(commands.Length > 100);

        Assert.All(commands.SelectMany(command => command, (command, option) => (command, option)), one =>
        {
            OldOption option = one.option;
            int position = one.command.TakeWhile(other => other != option).Count(other => char.IsLetter(other.Names[0][0]));
            Assert.All(option.Names, name =>
            {
                IEnumerable<string> words = one.command.Where(other => other.IsRequired || other == option)
                    .SelectMany(other => other.Words(other == option ? name : other.Names[0]));
                ParseResult result = root.Parse([.. option.Command.Split(' ').Skip(1), .. words]);
                Assert.Empty(result.Errors);
                Assert.Equal(option.Command.Split(' ').Length, Depth(result.CommandResult));

                // Its value has become optional, and is still taken.
                string arity = name == "--import-minio" ? "0..1" : option.Arity;
                if (name != InterfaceLists.None)
                    Assert.Equal(arity, ArityOf(result.CommandResult.Command, name, position));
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
                "grow finish", "restore cluster-file", "restore from-disks", "restore list-copies", "restore master-key",
                "restore metadata", "restore node", "restore object", "restore server",
            ],
            found.Order(StringComparer.Ordinal));

        static IEnumerable<Command> Tree(Command command) => command.Subcommands.SelectMany(Tree).Append(command);
    }

    [Theory]
    [MemberData(nameof(StatusLists))]
    public void Status_json_should_keep_every_field_of_a_release(string list)
    {
        Assert.Contains("nodes[].jobs[].state string", Golden(list));
        Assert.Empty(Golden(list).Except(InterfaceLists.StatusFields));
    }

    [Theory]
    [MemberData(nameof(AdminLists))]
    public void Admin_api_should_keep_every_action_and_field_of_a_release(string list)
    {
        Assert.Contains("quota/set Request bucket string", Golden(list));
        Assert.Empty(Golden(list).Except(InterfaceLists.AdminFields));
    }

    // During an upgrade, this program sends commands to nodes of that release, which refuse a field that they do not know.
    [Theory]
    [MemberData(nameof(AdminLists))]
    public void Request_fields_that_a_release_lacks_should_be_sent_only_if_they_are_set(string list)
    {
        HashSet<string> known = [.. Golden(list).Select(line => string.Join(' ', line.Split(' ').Take(3)))];

        Assert.Empty(AdminContracts.All.Where(action => known.Contains(action.Name))
            .SelectMany(action => AlwaysSent($"{action.Name} Request ", action.RequestForm)));

        IEnumerable<string> AlwaysSent(string path, JsonTypeInfo form) => form.Kind == JsonTypeInfoKind.Enumerable
            ? AlwaysSent($"{path.TrimEnd('.')}[].", form.Options.GetTypeInfo(form.ElementType!))
            : form.Properties.Where(field => field.Get is not null).SelectMany(field => IsKnown(path + field.Name)
                ? AlwaysSent($"{path}{field.Name}.", form.Options.GetTypeInfo(field.PropertyType))
                : field.AttributeProvider!.IsDefined(typeof(JsonIgnoreAttribute), inherit: false) ? [] : [path + field.Name]);

        bool IsKnown(string field) => known.Any(one => one == field
            || one.StartsWith(field + '.', StringComparison.Ordinal) || one.StartsWith(field + '[', StringComparison.Ordinal));
    }

    private static TheoryData<string> ListsOf(string kind)
        => [.. new DirectoryInfo(Folder).GetFiles($"{kind}-*.txt").Select(file => file.Name)];

    private static string[] Golden(string name)
        => [.. File.ReadLines(Path.Combine(Folder, name)).Where(line => !line.StartsWith('#'))];

    private static int Depth(SymbolResult? result) => result is null ? 0 : 1 + Depth(result.Parent);

    private static string ArityOf(Command command, string name, int position) => InterfaceLists.TextOf(name[0] is '-' or '/'
        ? command.Options.Single(option => option.Name == name || option.Aliases.Contains(name)).Arity
        : command.Arguments[position].Arity);

    /// <summary>A line of the list; its header describes the columns.</summary>
    private sealed record OldOption(string Command, string[] Names, string Arity, bool IsRequired, string Sample)
    {
        public static OldOption Parse(string line)
        {
            string[] columns = line.Split(" | ");
            return new(columns[0], columns[1].Split(' '), columns[2], columns[3] == "required", columns[4]);
        }

        public IEnumerable<string> Words(string name)
            => Sample == InterfaceLists.None ? [] : Sample.Split(' ').Select(word => word == Names[0] ? name : word);
    }
}
