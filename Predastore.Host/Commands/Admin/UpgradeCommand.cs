using System.CommandLine;
using System.Globalization;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Upgrades;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin upgrade</c>: which versions the nodes run, and the end of an upgrade.</summary>
internal static class UpgradeCommand
{
    public static Command Create(CommandContext context) => new("upgrade", "Show the version of each node, and finish a rolling upgrade.")
    {
        context.Verb(UpgradeActions.Status, Show),
        context.Verb(UpgradeActions.Finish, Show),
    };

    private static void Show(IAnsiConsole console, UpgradeStatus status)
    {
        Table table = Tables.New("Node", "Name", "Version", "Feature levels", "Note");
        foreach (UpgradeNodeStatus node in status.Nodes)
            Tables.Row(table, Text(node.Node), node.Name ?? "", node.Version ?? "?", Range(node), node.Note);
        console.Write(table);
        console.MarkupLineInterpolated($"{status.Message}");
    }

    private static string Range(UpgradeNodeStatus node)
        => node is not { LevelMin: { } min, LevelMax: { } max } ? "?" : min == max ? Text(min) : $"{Text(min)}-{Text(max)}";

    private static string Text(uint number) => number.ToString(CultureInfo.InvariantCulture);
}
