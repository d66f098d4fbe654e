using System.CommandLine;

namespace Predastore.Host.Commands;

/// <summary>
/// Reads <c>admin user add ann</c> as <c>admin user add --name ann</c>. Only a word that the parser has rejected is read this
/// way, so no valid command line changes its meaning. Only required options qualify: a list like <c>--may-read a ann</c>
/// takes the word as its own, and the command must then fail instead of applying to the root or to everything.
/// </summary>
internal static class PositionalName
{
    // In order of preference.
    private static readonly string[] Subjects = ["--name", "--node", "--id", "--bucket", "--remote", "--arn", "--url", "--key"];

    /// <summary>The option whose name may be omitted; null if the command has none.</summary>
    public static Option? Of(Command command) => command is { Arguments.Count: 0, Subcommands.Count: 0 } && IsAdmin(command)
        ? Subjects.SelectMany(name => command.Options.Where(option => IsRequired(option) && option.Name == name))
            .FirstOrDefault()
        : null;

    /// <summary>Parses again with the omitted name, or returns <paramref name="parsed"/> if none was omitted.</summary>
    public static ParseResult Apply(RootCommand root, string[] args, ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        if (parsed.UnmatchedTokens is not [[not '-', ..] word, ..] || Of(command) is not { } option
            || parsed.GetResult(option) is { Implicit: false })
            return parsed;

        // The same word may also be a command, or the value of another option.
        return Enumerable.Range(0, args.Length).Where(at => args[at] == word)
            .Select(at => root.Parse([.. args[..at], option.Name, .. args[at..]]))
            .FirstOrDefault(
                retry => retry.CommandResult.Command == command && retry.UnmatchedTokens.Count < parsed.UnmatchedTokens.Count,
                parsed);
    }

    // 'master-key rotate' requires either --key or --save-to.
    private static bool IsRequired(Option option) => option.Required || option.Parents.Any(verb => verb.Name == "rotate");

    private static bool IsAdmin(Symbol command) => command.Name == "admin" || command.Parents.Any(IsAdmin);
}
