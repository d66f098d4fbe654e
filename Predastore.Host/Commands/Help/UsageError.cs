using System.CommandLine;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Help;

/// <summary>Explains an invalid command line. An unknown word comes first, because it often causes the other errors.</summary>
internal static class UsageError
{
    public static string Of(ParseResult result)
    {
        (Command command, string path) = (result.CommandResult.Command, HelpText.PathOf(result.CommandResult));
        string? unmatched = result.UnmatchedTokens.Count > 0 ? result.UnmatchedTokens[0] : null;
        string problem = (unmatched, command) switch
        {
            (null or ['-', ..], { Action: null }) => $"'{path}' needs a command: {ListOf(command)}",
            (['-', ..], _) when command.Options.Any(option => option.Name == unmatched)
                => $"{unmatched} must come after '{command.Name}'",
            (['-', ..], _) => UnknownOption(command, unmatched),
            (not null, { Subcommands.Count: > 0 }) => UnknownCommand(result.RootCommandResult.Command, command, path, unmatched),
            (not null, _) => $"unexpected argument '{unmatched}'",
            _ => result.Errors[0].Message.Replace("\t", "", StringComparison.Ordinal),
        };
        return $"{problem} (see '{path} --help')";
    }

    public static string UnknownOption(Command command, string word)
    {
        // The value may be a secret.
        string name = word.Split('=')[0];
        string? guess = Spelling.Closest(name, [.. HelpText.OptionNames(command)]);
        return $"unknown option '{name}'{(guess is null || guess == name ? "" : $"; did you mean '{guess}'?")}";
    }

    public static string UnknownCommand(Command root, Command command, string path, string word)
    {
        string[] names = [.. HelpText.Children(command).SelectMany(child => child.Aliases.Prepend(child.Name))];
        string? guess = Spelling.Closest(word, names) is { } name ? $"{path} {command.Find(name)!.Name}" : null;

        // It is easy to forget 'admin', or to write it where it does not belong.
        Command admin = root.Find("admin")!;
        if (command == root && admin.Find(word) is not null)
            guess = $"s3d admin {word}";
        else if (command == admin && root.Find(word) is not null)
            guess = $"s3d {word}";
        return $"unknown command '{word}'; "
            + (guess is null ? $"the commands are: {ListOf(command)}" : $"did you mean '{guess}'?");
    }

    private static string ListOf(Command command) => string.Join(", ", HelpText.Children(command).Select(child => child.Name));
}
