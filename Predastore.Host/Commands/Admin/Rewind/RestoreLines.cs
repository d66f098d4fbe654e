using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary>Prints the plan and the result of a rewind restore.</summary>
internal static class RestoreLines
{
    private const int PreviewKeysMax = 20;

    public static IEnumerable<string> Plan(RewindPlan plan, bool showsAllKeys)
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
            { Incident: { } one } => $"undo of changes {one.FirstChange} to {one.LastChange}"
                + (one.Principal.Length > 0 ? $" by {SafeText.Line(one.Principal)}" : ""),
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
            .. Keys(plan.Counts, plan.Keys, showsAllKeys),
            .. Settings(plan),
            .. plan.UndoNote is { } note ? [SafeText.Line(note)] : Array.Empty<string>(),
            .. Warnings(plan),
        ];
    }

    public static IEnumerable<string> Warnings(RewindPlan plan)
        => plan.Warnings.Select(warning => $"Warning: {SafeText.Line(warning)}");

    public static void Result(CommandContext context, RewindRestore restore)
    {
        TextWriter output = context.Out;
        output.WriteLine(Summary(restore));
        foreach (string line in Counts(restore.Counts, "restored", "deleted").Concat(Keys(restore.Counts, restore.LeftOut)))
            output.WriteLine(line);
        if (restore.Next is not null)
            output.WriteLine($"To list all of them, run: s3d admin rewind progress --id {restore.Id}");
        if (restore.State == RewindRestore.Running)
            return;
        RewindRestoreRequest request = restore.Request;
        bool isClone = request.To is not null && !restore.UndeletesBucket;
        if (restore.State == RewindRestore.Failed)
        {
            // An undeleted bucket already has its new name and its settings.
            RewindRestoreRequest again = isClone ? request : request with { To = null, KeepSettings = false };
            output.WriteLine($"To continue it, run: {SafeText.Line(again.ToCommand())}");
        }

        // Older nodes do not send the request.
        RewindRestoreRequest undo = restore.Undo ?? new RewindRestoreRequest(
            restore.Target, BeforeChange: restore.Id, Exact: true, Prefix: request.Prefix, Keys: request.Keys);
        output.WriteLine(isClone || restore.UndeletesBucket
            ? $"To undo it, delete bucket {restore.Target}. Its history stays under that name."
            : $"To undo it, together with all later changes, run: {SafeText.Line(undo.ToCommand())}");
    }

    public static string Summary(RewindRestore restore) => $"Restore {restore.Id} into bucket {restore.Target} " + restore switch
    {
        { State: RewindRestore.Running } => $"is running: {Plural.Count(restore.Counts.Keys, "key")} examined.",
        { State: RewindRestore.Done, Counts: { Skipped: 0, Kept: 0 } } => "is done.",
        { State: RewindRestore.Done, Counts.Skipped: 0 } => $"is done, and left out {Plural.Count(restore.Counts.Kept, "key")}.",
        { State: RewindRestore.Done } => $"has ended, but skipped {Plural.Count(restore.Counts.Skipped, "key")}.",
        _ => $"is incomplete. {SafeText.Line(restore.Error ?? "")}",
    };

    public static IEnumerable<string> Keys(RewindCounts counts, IReadOnlyList<RewindKey>? keys, bool showsAll = true)
    {
        ILookup<string?, RewindKey> byReason = (keys ?? []).ToLookup(key => key.Reason);
        foreach (RewindKey key in byReason[null])
            yield return $"    {key.Outcome,-8}  {SafeText.Line(key.Key)}";
        foreach (IGrouping<string?, RewindKey> group in byReason.Where(group => group.Key is not null))
        {
            yield return $"  {Plural.Count(group.Count(), "key")} left out ({SafeText.Line(group.Key!)}):";
            foreach (RewindKey key in showsAll ? group : group.Take(PreviewKeysMax))
                yield return $"    {SafeText.Line(key.Key)}";
            if (!showsAll && group.Count() > PreviewKeysMax)
                yield return "    ... (--dry-run lists all of them)";
        }

        // Below feature level 5 only the first keys are stored.
        if (counts.Skipped > byReason.Where(group => group.Key is not null).Sum(group => group.Count()))
        {
            yield return $"  {Plural.Count(counts.Skipped, "key")} skipped, starting with: "
                + SafeText.Line(string.Join(", ", counts.SkippedKeys));
        }
    }

    private static IEnumerable<string> Settings(RewindPlan plan)
    {
        foreach (RewindBucketSetting setting in plan.Settings ?? [])
        {
            yield return SafeText.Line(
                $"  Setting {setting.Name} ({(setting.Kept ? "kept" : "not kept")}): {setting.Value.ReplaceLineEndings(" ")}");
        }

        if (!plan.Request.KeepSettings && plan.Settings?.Any(setting => !setting.Kept) == true)
            yield return "To keep the settings, add --keep-settings. Otherwise save them now: the restore discards them.";
    }

    private static IEnumerable<string> Counts(RewindCounts counts, string restored, string deleted)
    {
        yield return $"  {Plural.Count(counts.Restored, "object")} {restored} ({StatusTable.Bytes(counts.RestoredBytes)})"
            + (counts.Overwritten > 0 ? $", replacing {Plural.Count(counts.Overwritten, "newer object")}" : "");
        if (counts.Versions > 0)
            yield return $"  {Plural.Count(counts.Versions, "permanently deleted version")} {restored}";
        if (counts.Deleted > 0)
            yield return $"  {Plural.Count(counts.Deleted, "newer object")} {deleted}";
    }
}
