using System.CommandLine;

namespace Predastore.Host.Commands;

/// <summary>A renamed command keeps its former name, so that existing scripts keep working.</summary>
internal static class CommandAliases
{
    public static Command WithAlias(this Command command, string formerName)
    {
        command.Aliases.Add(formerName);
        return command;
    }
}
