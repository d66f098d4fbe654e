using System.CommandLine;
using System.Globalization;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Replicas;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin replica</c>: who is in the metadata group.</summary>
internal static class ReplicaCommands
{
    public static Command Create(CommandContext context) => new("replica", "List and change the metadata replicas (the members of the Raft group).")
    {
        context.Verb(ReplicaActions.List, ShowList),
        context.Verb(ReplicaActions.Add, Show),
        context.Verb(ReplicaActions.Promote, Show),
        context.Verb(ReplicaActions.Remove, Show),

        // A new replica may take long to catch up. Each request only checks the progress and continues the change.
        context.Verb(ReplicaActions.Replace, Show, verb => verb with { IsUnderWay = change => !change.Done }),
    };

    private static void Show(IAnsiConsole console, ReplicaChange change) => console.WriteLine(change.Message);

    private static void ShowList(IAnsiConsole console, ReplicaList list)
    {
        string leader = list.Leader is { } node ? $"node {node}" : "none";
        int voters = list.Replicas.Count(replica => replica.Member == ReplicaMembers.Voter);
        console.MarkupLineInterpolated($"leader {leader}, term {list.Term}, quorum {list.Quorum} of {voters} voters");
        Table table = Tables.New("Node", "Name", "Replica", "Member", "Role", "Behind", "Applied", "Note");
        foreach (Replica replica in list.Replicas)
            Tables.Row(table, replica.Node.ToString(CultureInfo.InvariantCulture), replica.Name ?? "", replica.Incarnation,
                replica.Member, replica.Role, Number(replica.Behind), Number(replica.Applied), replica.Note);
        console.Write(table);
    }

    private static string Number(ulong? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? "?";
}
