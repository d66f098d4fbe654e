using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Help;

/// <summary><c>s3d help COMMAND</c>: the same as <c>s3d COMMAND --help</c>.</summary>
internal static class HelpCommand
{
    public static Command Create(CommandContext context, RootCommand root)
    {
        Argument<string[]> words = new("COMMAND") { Description = "The command, such as 'admin user add'. Default: s3d itself." };
        var help = new Command("help", "Show the options and examples of a command.") { words };
        help.SetAction((flags, _) => CommandLine.GuardAsync(context, () =>
        {
            (Command command, string path) = (root, "s3d");
            foreach (string word in (flags.GetValue(words) ?? []).TakeWhile(_ => command.Subcommands.Count > 0))
            {
                command = command.Find(word)
                    ?? throw new StartupException(UsageError.UnknownCommand(root, command, path, word), ExitCode.Usage);
                path += $" {command.Name}";
            }

            new PrintHelp(context, root).Print(command, path);
            return Task.FromResult(ExitCode.Ok);
        }));
        return help;
    }
}
