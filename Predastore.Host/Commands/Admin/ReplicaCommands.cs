using System.CommandLine;
using System.Globalization;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replicas;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin replica</c>: who is in the metadata group.</summary>
internal static class ReplicaCommands
{
    public static Command Create(CommandContext context) => new("replica", "List and change the metadata replicas (the members of the Raft group).")
    {
        List().Create(context),
        Change(ReplicaActions.Add).Create(context),
        Change(ReplicaActions.Promote).Create(context),
        Remove().Create(context),
        Replace().Create(context),
    };

    private static AdminVerb<NoArguments, ReplicaList> List() => new(ReplicaActions.List)
    {
        Read = _ => new NoArguments(),
        Show = ShowList,
    };

    private static AdminVerb<ReplicaTarget, ReplicaChange> Remove()
    {
        Option<bool> fewer = CommonOptions.AllowReducedRedundancy("Remove the replica even if the metadata quorum then tolerates fewer failures.");
        return Change(ReplicaActions.Remove, fewer);
    }

    private static AdminVerb<ReplicaTarget, ReplicaChange> Replace()
    {
        AdminVerb<ReplicaTarget, ReplicaChange> once = Change(ReplicaActions.Replace);

        // A new replica may take long to catch up. Each request only checks the progress and continues the change.
        return once with { IsUnderWay = change => !change.Done };
    }

    private static AdminVerb<ReplicaTarget, ReplicaChange> Change(
        AdminContract<ReplicaTarget, ReplicaChange> action, Option<bool>? fewer = null)
    {
        Option<uint> node = new("--node") { Description = "The node of the replica.", HelpName = "N", Required = true };
        Option<string?> replica = new("--replica") { Description = "The replica's ID, as shown by 'replica list'. Only needed if the node has several replicas.", HelpName = "HEX" };
        return new(action)
        {
            Options = fewer is null ? [node, replica] : [node, replica, fewer],
            Read = result => new ReplicaTarget(
                result.GetValue(node), result.GetValue(replica), fewer is not null && result.GetValue(fewer)),
            Show = (console, change) => console.WriteLine(change.Message),
        };
    }

    private static void ShowList(IAnsiConsole console, ReplicaList list)
    {
        string leader = list.Leader is { } node ? $"node {node}" : "none";
        int voters = list.Replicas.Count(replica => replica.Member == ReplicaMembers.Voter);
        console.MarkupLineInterpolated($"leader {leader}, term {list.Term}, quorum {list.Quorum} of {voters} voters");
        Table table = Tables.New("Node", "Replica", "Member", "Role", "Behind", "Applied", "Note");
        foreach (Replica replica in list.Replicas)
            Tables.Row(table, replica.Node.ToString(CultureInfo.InvariantCulture), replica.Incarnation, replica.Member, replica.Role,
                Number(replica.Behind), Number(replica.Applied), replica.Note);
        console.Write(table);
    }

    private static string Number(ulong? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? "?";
}
