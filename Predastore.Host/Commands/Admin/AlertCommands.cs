using System.CommandLine;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Alerts;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin alert</c>: the targets that problems are sent to.</summary>
internal static class AlertCommands
{
    public static Command Create(CommandContext context) => new("alert", "Send problems to a chat, a webhook or mail.")
    {
        context.Verb(AlertActions.List, ShowTargets),
        context.Verb(AlertActions.Add, Show),
        context.Verb(AlertActions.Remove, Show),
        context.Verb(AlertActions.Test, Show),
    };

    private static void Show(IAnsiConsole console, AlertResult result) => console.WriteLine(result.Message);

    private static void ShowTargets(IAnsiConsole console, AlertTargetList list)
    {
        if (list.Targets.Count == 0)
        {
            console.WriteLine("There are no alert targets, so a problem notifies nobody. Add one with 's3d admin alert add'.");
            return;
        }

        Table table = Tables.New("Target", "Kind", "Severity", "Last alert").AddColumn("Goes to");
        foreach ((AlertTarget target, DateTimeOffset? sent, _) in list.Targets)
        {
            Tables.Row(
                table, target.Name!, target.Kind!, target.Severity ?? "-", sent is { } at ? TimeText.FormatMinute(at) : "-",
                target.To is { } to ? $"{string.Join(", ", to)} through {target.Address}"
                    : target.Address ?? target.EventTarget!);
        }

        console.Write(table);
        foreach (string error in list.Targets.Select(one => one.LastError).OfType<string>())
            console.MarkupLineInterpolated($"[yellow]! {SafeText.Line(error)}[/]");
    }
}
