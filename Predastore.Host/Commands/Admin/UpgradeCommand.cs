using System.CommandLine;
using System.Globalization;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Upgrades;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin upgrade</c>: which versions the nodes run, and the end of an upgrade.</summary>
internal static class UpgradeCommand
{
    public static Command Create(CommandContext context) => new("upgrade", "The versions of the nodes, and the end of a rolling upgrade.")
    {
        Verb("status", "Show the feature level in force, what each node serves, and whether the upgrade can be finished.", changes: false).Create(context),
        Verb("finish", "Put the feature level of the new version in force. Afterwards no node can go back to the old version.", changes: true)
            .Create(context),
    };

    private static AdminVerb<UpgradeRequest, UpgradeStatus> Verb(string verb, string description, bool changes) => new()
    {
        Verb = verb,
        Description = description,
        Action = "upgrade/" + verb,
        Changes = changes,
        RequestForm = UpgradeJson.Default.UpgradeRequest,
        AnswerForm = UpgradeJson.Default.UpgradeStatus,
        Read = _ => new UpgradeRequest(),
        Show = Show,
    };

    private static void Show(IAnsiConsole console, UpgradeStatus status)
    {
        Table table = Tables.New("Node", "Version", "Feature levels", "Note");
        foreach (UpgradeNodeStatus node in status.Nodes)
            Tables.Row(table, Text(node.Node), node.Version ?? "?", Range(node), node.Note);
        console.Write(table);
        console.MarkupLineInterpolated($"{status.Message}");
    }

    private static string Range(UpgradeNodeStatus node)
        => node is not { LevelMin: { } min, LevelMax: { } max } ? "?" : min == max ? Text(min) : $"{Text(min)}-{Text(max)}";

    private static string Text(uint number) => number.ToString(CultureInfo.InvariantCulture);
}
