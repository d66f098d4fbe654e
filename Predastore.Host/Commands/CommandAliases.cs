using System.CommandLine;

namespace Predastore.Host.Commands;

/// <summary>Other names of commands: the usual short ones, and former ones that keep existing scripts working.</summary>
internal static class CommandAliases
{
    public static IReadOnlyDictionary<string, string> ShortNames { get; } =
        new Dictionary<string, string> { ["list"] = "ls", ["remove"] = "rm" };

    /// <summary>Adds the <see cref="ShortNames"/> to all commands below this one.</summary>
    public static void AddShortNames(this Command command)
    {
        foreach (Command child in command.Subcommands)
        {
            if (ShortNames.TryGetValue(child.Name, out string? alias) && command.Find(alias) is null)
                child.Aliases.Add(alias);
            child.AddShortNames();
        }
    }

    /// <summary>The subcommand with this name or alias.</summary>
    public static Command? Find(this Command command, string name)
        => command.Subcommands.FirstOrDefault(child => child.Name == name || child.Aliases.Contains(name));

    public static Command WithAlias(this Command command, string formerName)
    {
        command.Aliases.Add(formerName);
        return command;
    }
}
