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

    /// <summary>The examples for its help: its own, and one for each of its first subcommands, or of its groups.</summary>
    public IEnumerable<string> ForHelp(Command command, string path)
    {
        CommandGroup[] groups = [.. CommandGroups.Of(command, path)];
        IEnumerable<Command> first = groups is [var only] ? only.Commands : groups.SkipLast(1).Select(group => group.Commands[0]);
        IEnumerable<string> below =
            first.SelectMany(child => ForHelp(child, $"{path} {child.Name}").Take(1)).Take(FromSubcommandsMax);

        // The program's own examples are for cluster files.
        return command == root ? below.Concat(Of(command)) : Of(command).Concat(below);
    }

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
