using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin node</c>: whole nodes, with their metadata replica and their disks.</summary>
internal static class NodeCommands
{
    public static Command Create(CommandContext context) => new("node", "Add, replace and remove nodes without downtime, and schedule their maintenance.")
    {
        Change(NodeActions.Add).Create(context),
        (Change(NodeActions.Add) with
        {
            Verb = "replace",
            Description = "Wait until a new machine has replaced the lost node with the same number. The same as 'node add'.",
        }).Create(context),
        Remove().Create(context),
        Maintenance().Create(context),
    };

    private static AdminVerb<NodeMaintenanceChange, NodeChange> Maintenance()
    {
        Option<uint> node = Node();
        Option<TimeSpan?> length = DurationOption.Create("--for", "How long the node may be offline, like 30m or 4h. At most 24h.");
        Option<bool> end = new("--end") { Description = "End the maintenance now." };
        return new(NodeActions.Maintenance)
        {
            Options = [node, length, end],
            Read = result => result.GetValue(length) is null == result.GetValue(end)
                ? new NodeMaintenanceChange(result.GetValue(node), (uint)Math.Ceiling(result.GetValue(length)?.TotalSeconds ?? 0))
                : throw new StartupException("give either --for TIME or --end", ExitCode.Usage),
            Show = (console, change) => console.WriteLine(change.Message),
        };
    }

    private static Option<uint> Node() => new("--node") { Description = "The node number.", HelpName = "N", Required = true };

    private static AdminVerb<NodeTarget, NodeChange> Remove()
    {
        Option<bool> fewer = CommonOptions.AllowReducedRedundancy("Remove the node even if the metadata quorum then tolerates fewer failures.");
        return Change(NodeActions.Remove, fewer);
    }

    private static AdminVerb<NodeTarget, NodeChange> Change(AdminContract<NodeTarget, NodeChange> action, Option<bool>? fewer = null)
    {
        Option<uint> node = Node();
        return new(action)
        {
            Options = fewer is null ? [node] : [node, fewer],
            Read = result => new NodeTarget(result.GetValue(node), fewer is not null && result.GetValue(fewer)),
            Show = (console, change) => console.WriteLine(change.Message),
            IsUnderWay = change => !change.Done,
        };
    }
}
