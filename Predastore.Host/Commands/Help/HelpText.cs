using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;

namespace Predastore.Host.Commands.Help;

/// <summary>One option, argument or subcommand: how it is written, and what it means.</summary>
internal sealed record HelpRow(string Syntax, string Description);

/// <summary>The content of <c>--help</c> and of the CLI reference. Standard names come before their aliases.</summary>
internal static class HelpText
{
    private const int UnsortedCommandsMax = 12;

    /// <summary>The standard names that lead to a parsed command, like <c>s3d admin disk</c>.</summary>
    public static string PathOf(CommandResult result)
        => result.Parent is CommandResult parent ? $"{PathOf(parent)} {result.Command.Name}" : "s3d";

    public static IEnumerable<string> Usage(Command command, string path)
    {
        if (command.Action is not null)
        {
            Option? positional = PositionalName.Of(command);
            IEnumerable<string> required = command.Options.Where(option => option.Required)
                .Select(option => (option == positional ? $"[{option.Name}]" : option.Name) + ValueOf(option));
            yield return string.Join(' ', [path, .. Arguments(command).Select(row => row.Syntax), .. required, "[options]"]);
        }

        if (command.Subcommands.Count > 0)
            yield return $"{path} COMMAND [options]";
    }

    public static IEnumerable<HelpRow> Arguments(Command command) => command.Arguments.Select(argument => new HelpRow(
        argument.Name + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : ""), argument.Description ?? ""));

    /// <summary>The visible subcommands. A short list is in the order of use, and a long one is sorted.</summary>
    public static IEnumerable<Command> Children(Command command) => command.Subcommands.Where(child => !child.Hidden)
        .OrderBy(child => command.Subcommands.Count > UnsortedCommandsMax ? child.Name : "", StringComparer.Ordinal);

    public static IEnumerable<string> OptionNames(Command command)
        => command.Options.Where(option => !option.Hidden).Select(option => option.Name).Union(["--help"]);

    public static HelpRow RowOf(Command command) => new(string.Join(", ", [command.Name, .. command.Aliases]), Summary(command));

    /// <summary>The first sentence of a command's description.</summary>
    public static string Summary(Command command) => (command.Description ?? "").Split(". ")[0].TrimEnd('.') + ".";

    /// <summary>The options of a command, without those that select the cluster.</summary>
    public static IEnumerable<HelpRow> Options(Command command) => command.Options.Except(TargetOptions.Of(command))
        .Where(option => option is { Hidden: false } and not HelpOption).Select(RowOf);

    public static IEnumerable<HelpRow> ConnectionOptions(Command command) => TargetOptions.Of(command).Select(RowOf);

    private static HelpRow RowOf(Option option)
    {
        string description = option.Description ?? "";
        if (option.Required)
            description += " Required.";
        else if (TakesValue(option) && option.HasDefaultValue)
            description += FormattableString.Invariant($" Default: {option.GetDefaultValue()}.");
        return new HelpRow(string.Join(", ", [option.Name, .. option.Aliases]) + ValueOf(option), description);
    }

    public static bool TakesValue(Option option)
        => option is not (Option<bool> or Option<bool?>) && option.Arity.MaximumNumberOfValues > 0;

    private static string ValueOf(Option option)
        => TakesValue(option) ? $" {option.HelpName ?? "VALUE"}{(option.AllowMultipleArgumentsPerToken ? "..." : "")}" : "";
}
