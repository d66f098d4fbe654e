using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Nodes;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin node</c>: whole nodes, with their metadata replica and their disks.</summary>
internal static class NodeCommands
{
    public static Command Create(CommandContext context) => new("node",
        "List and remove hosts, and schedule their maintenance. To add one, use 's3d token'.")
    {
        context.Verb(NodeActions.List, ShowList),
        context.Verb(NodeActions.Add, Show, Follow),
        context.Verb(NodeActions.Add, Show, verb => Follow(verb) with
        {
            Verb = "replace",
            Description = "Wait until a new machine has replaced the lost node with the same number. The same as 'node add'.",
        }),
        context.Verb(NodeActions.Remove, Show, Follow),
        Maintenance().Create(context),
    };

    private static AdminVerb<NodeMaintenanceChange, NodeChange> Maintenance()
    {
        NodeOption node = new("The node, by name or number.") { Required = true };
        Option<TimeSpan?> length = DurationOption.Create("--for", "How long the node may be offline, like 30m or 4h. At most 24h.");
        Option<bool> end = new("--end") { Description = "End the maintenance now." };
        return new(NodeActions.Maintenance)
        {
            Options = [node, length, end],
            Read = result => result.GetValue(length) is null == result.GetValue(end)
                ? new NodeMaintenanceChange(0, (uint)Math.Ceiling(result.GetValue(length)?.TotalSeconds ?? 0))
                : throw new StartupException("give either --for TIME or --end", ExitCode.Usage),
            Run = async (calls, result, change) => await calls.RunAsync(NodeActions.Maintenance, change with
            {
                Node = await new NameLookup(calls.Target, calls.Context.Time, calls.Cancel).NodeAsync(node.Read(result)!),
            }),
            Show = Show,
        };
    }

    private static AdminVerb<NodeTarget, NodeChange> Follow(AdminVerb<NodeTarget, NodeChange> verb)
        => verb with { IsUnderWay = change => !change.Done };

    private static void ShowList(IAnsiConsole console, NodeList list)
    {
        Table table = Tables.New("Node", "Name", "State", "Metadata", "Disks", "Version", "Started");
        table.Columns[1].NoWrap = table.Columns[4].NoWrap = false;
        foreach (NodeEntry node in list.Nodes)
        {
            Tables.Row(
                table, $"{node.Node}", node.Name, StatusTable.StateOf(node.State, node.Stopping, node.MaintenanceUntil),
                node.Replica ?? "-", node.Disks is [] ? "-" : string.Join(' ', node.Disks), node.Version?.Split('+')[0] ?? "?",
                node.StartedAt is { } started ? TimeText.FormatMinute(started) : "?");
        }

        console.Write(table);
    }

    private static void Show(IAnsiConsole console, NodeChange change) => console.WriteLine(change.Message);
}
