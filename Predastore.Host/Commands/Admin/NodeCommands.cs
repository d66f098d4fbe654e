using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Nodes;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin node</c>: whole nodes, with their metadata replica and their disks.</summary>
internal static class NodeCommands
{
    public static Command Create(CommandContext context) => new("node", "Add, replace and remove nodes without downtime, and schedule their maintenance.")
    {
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
        Option<uint> node = new("--node") { Description = "The node number.", HelpName = "N", Required = true };
        Option<TimeSpan?> length = DurationOption.Create("--for", "How long the node may be offline, like 30m or 4h. At most 24h.");
        Option<bool> end = new("--end") { Description = "End the maintenance now." };
        return new(NodeActions.Maintenance)
        {
            Options = [node, length, end],
            Read = result => result.GetValue(length) is null == result.GetValue(end)
                ? new NodeMaintenanceChange(result.GetValue(node), (uint)Math.Ceiling(result.GetValue(length)?.TotalSeconds ?? 0))
                : throw new StartupException("give either --for TIME or --end", ExitCode.Usage),
            Show = Show,
        };
    }

    private static AdminVerb<NodeTarget, NodeChange> Follow(AdminVerb<NodeTarget, NodeChange> verb)
        => verb with { IsUnderWay = change => !change.Done };

    private static void Show(IAnsiConsole console, NodeChange change) => console.WriteLine(change.Message);
}
