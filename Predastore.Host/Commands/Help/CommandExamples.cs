using System.CommandLine;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Help;

/// <summary>The examples of <c>examples.txt</c> and of the admin actions. Each belongs to the command that it runs.</summary>
internal sealed class CommandExamples(RootCommand root)
{
    private const int FromSubcommandsMax = 3;

    private readonly ILookup<Command, string> _byCommand = Lines().ToLookup(line => Find(root, line));

    public static IEnumerable<string> Lines()
    {
        using var reader = new StreamReader(typeof(CommandExamples).Assembly.GetManifestResourceStream("examples.txt")!);
        return reader.ReadToEnd().Split('\n').Where(line => line.Length > 0 && line[0] != '#')
            .Concat(AdminContracts.All.SelectMany(action => action.Examples, (_, words) => $"s3d admin {words}"));
    }

    /// <summary>The examples that run this command itself.</summary>
    public IEnumerable<string> Of(Command command) => _byCommand[command];

    /// <summary>The examples for its help: its own, and one for each of its first subcommands.</summary>
    public IEnumerable<string> ForHelp(Command command)
        => Of(command).Concat(command.Subcommands.SelectMany(child => ForHelp(child).Take(1)).Take(FromSubcommandsMax));

    private static Command Find(Command command, string line)
    {
        foreach (string word in line.Split(' ').Skip(1))
        {
            if (command.Subcommands.FirstOrDefault(child => child.Name == word) is not { } next)
                break;
            command = next;
        }

        return command;
    }
}
