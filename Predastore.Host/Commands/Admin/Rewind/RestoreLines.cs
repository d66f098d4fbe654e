using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary>Prints the plan and the result of a rewind restore.</summary>
internal static class RestoreLines
{
    public static IEnumerable<string> Plan(RewindPlan plan)
    {
        RewindRestoreRequest request = plan.Request;
        string action = (plan.UndeletesBucket, request.To) switch
        {
            (true, null) => $"Restore the deleted bucket {plan.Bucket}",
            (true, _) => $"Restore the deleted bucket {plan.Bucket} as {plan.Target}",
            (false, null) => $"Restore bucket {plan.Bucket}",
            _ => $"Clone bucket {plan.Bucket} to {plan.Target}",
        };
        string state = request switch
        {
            { Deleted: true, At: { } at } => $"objects deleted since {at}",
            { Deleted: true, BeforeChange: { } change } => $"objects deleted since change {change}",
            { Deleted: true } => "objects deleted in the window",
            { At: { } at } => $"state at {at}",
            _ => $"state before change {request.BeforeChange}",
        };
        string filter = request switch
        {
            { Keys: { } keys } => $", {Plural.Count(keys.Count, "selected key")}",
            { Prefix: { } prefix } => $", prefix {SafeText.Line(prefix)}",
            _ => "",
        };
        return
        [
            $"{action} ({state}{filter}):",
            .. Counts(plan.Counts, "to restore", "to delete"),
            .. Warnings(plan),
        ];
    }

    public static IEnumerable<string> Warnings(RewindPlan plan)
        => plan.Warnings.Select(warning => $"Warning: {SafeText.Line(warning)}");

    public static void Result(CommandContext context, RewindRestore restore)
    {
        TextWriter output = context.Out;
        output.WriteLine(Summary(restore));
        foreach (string line in Counts(restore.Counts, "restored", "deleted"))
            output.WriteLine(line);
        RewindRestoreRequest request = restore.Request;
        bool isClone = request.To is not null && !restore.UndeletesBucket;
        if (restore.State == RewindRestore.Failed)
        {
            // An undeleted bucket already has its new name.
            RewindRestoreRequest again = isClone ? request : request with { To = null };
            output.WriteLine($"To continue it, run: {SafeText.Line(again.ToCommand())}");
        }

        var undo = new RewindRestoreRequest(
            restore.Target, BeforeChange: restore.Id, Exact: true, Prefix: request.Prefix, Keys: request.Keys);
        output.WriteLine(isClone || restore.UndeletesBucket
            ? $"To undo it, delete bucket {restore.Target}. Its history stays under that name."
            : $"To undo it, together with all later changes, run: {SafeText.Line(undo.ToCommand())}");
    }

    public static string Summary(RewindRestore restore) => $"Restore {restore.Id} into bucket {restore.Target} " + restore switch
    {
        { State: RewindRestore.Running } => $"is running: {Plural.Count(restore.Counts.Keys, "key")} examined.",
        { State: RewindRestore.Done, Counts.Skipped: 0 } => "is done.",
        { State: RewindRestore.Done } => $"has ended, but skipped {Plural.Count(restore.Counts.Skipped, "key")}.",
        _ => $"is incomplete. {SafeText.Line(restore.Error ?? "")}",
    };

    public static string Skipped(RewindCounts counts)
        => $"{Plural.Count(counts.Skipped, "key")} skipped (changed since the plan, or refused by the bucket): "
            + SafeText.Line(string.Join(", ", counts.SkippedKeys)) + (counts.Skipped > counts.SkippedKeys.Count ? ", ..." : "");

    private static IEnumerable<string> Counts(RewindCounts counts, string restored, string deleted)
    {
        yield return $"  {Plural.Count(counts.Restored, "object")} {restored} ({StatusTable.Bytes(counts.RestoredBytes)})"
            + (counts.Overwritten > 0 ? $", replacing {Plural.Count(counts.Overwritten, "newer object")}" : "");
        if (counts.Versions > 0)
            yield return $"  {Plural.Count(counts.Versions, "permanently deleted version")} {restored}";
        if (counts.Deleted > 0)
            yield return $"  {Plural.Count(counts.Deleted, "newer object")} {deleted}";
        if (counts.Skipped > 0)
            yield return $"  {Skipped(counts)}";
    }
}
