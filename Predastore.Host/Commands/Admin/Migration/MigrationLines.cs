using Predastore.Host.Client;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary>Formats the status and the report of migrations.</summary>
internal static class MigrationLines
{
    private const string None = "There are no migrations. Start one with 's3d admin migrate start'.";

    private static readonly Dictionary<string, string> Headings = new()
    {
        ["unreadable"] = "These versions cannot be read from the source. The migration retries them",
        ["mismatch"] = "The verification found these differences from the source",
        ["dropped"] = "These versions were skipped",
        ["late write lost"] = "These versions were written to the source after the cutover, and were not migrated",
        ["late write"] = "These versions were written to the source after the cutover, and were migrated",
        ["changed"] = "These versions were migrated, but some of their attributes differ",
        ["kept"] = "These keys were not deleted at the source",
        ["setting"] = "These users and settings were not migrated unchanged",
    };

    public static void Start(TextWriter to, MigrationStarted start)
    {
        ImportReport.Write(to, start.Imported, [], dryRun: false);
        if (start.Started.Count > 0)
            to.WriteLine($"Migration started ({start.Started.Count}): {string.Join(", ", start.Started)}");
        if (start.Known.Count > 0)
            to.WriteLine($"Migration already started ({start.Known.Count}): {string.Join(", ", start.Known)}");
        foreach (RefusedBucket refused in start.Refused)
            to.WriteLine(SafeText.Line($"The bucket {refused.Bucket} cannot be migrated. {refused.Reason}"));
        if (start.Started.Count > 0)
            to.WriteLine("These buckets are read-only until the cutover. 's3d admin migrate status' shows the progress.");
        foreach (string warning in start.Warnings)
            to.WriteLine($"! {warning}");
        if (start is { Started: [], Known: [], Refused: [] })
            to.WriteLine("The remote's access key cannot list any bucket.");
    }

    public static void Status(CommandContext context, MigrationStatus status)
    {
        if (status.Buckets.Count == 0)
        {
            context.Out.WriteLine(None);
            return;
        }

        Table table = Tables.New(
            "Bucket", "Remote", "Phase", "Versions copied", "Bytes copied", "Delete markers", "Failing", "Notes", "Way back");
        foreach (MigratedBucket one in status.Buckets)
        {
            string more = one is { Listed: false, Ended: null } ? "+" : "";
            Tables.Row(
                table, one.Bucket, one.Remote, one.Paused ? "paused" : one.Phase,
                $"{one.Versions - one.VersionsLeft:N0} of {one.Versions:N0}{more}",
                $"{StatusTable.Bytes(one.Bytes - one.BytesLeft)} of {StatusTable.Bytes(one.Bytes)}{more}",
                $"{one.DeleteMarkers:N0}", $"{one.Failing:N0}", $"{one.Notes:N0}", one.Reclaim is null ? "open" : "closed");
        }

        Tables.ConsoleFor(context).Write(table);
        context.Out.WriteLine(Progress(status));
        if (status.Drives is { } drives)
            context.Out.WriteLine(Redundancy(drives));
        IEnumerable<string?> problems = status.Buckets.SelectMany(one => new[] { one.Error, one.Reclaim?.Waits })
            .Append(status.Space?.Problem);
        foreach (string line in problems.OfType<string>().Distinct().Concat(status.Warnings))
            context.Out.WriteLine($"! {SafeText.Line(line)}");
        if (status.Buckets.Any(one => one.Failing > 0))
            context.Out.WriteLine("! Some versions cannot be copied. 's3d admin migrate report' says why.");
        if (status.Buckets.Any(one => one is { Ended: null, Reclaim.Kept: > 0 }))
            context.Out.WriteLine("! Some keys cannot be deleted at the source. 's3d admin migrate report' says why.");
    }

    /// <summary>What an administrator agrees to with <c>reclaim</c>.</summary>
    public static string Consequence(MigrationStatus plan)
    {
        MigratedBucket[] open = [.. plan.Buckets.Where(one => one.Ended is null)];
        return $"This deletes {Plural.Count(open.Sum(one => one.Versions), "version")} with "
            + $"{StatusTable.Bytes(open.Sum(one => one.Bytes))} in MinIO, as soon as each key is migrated and verified. MinIO "
            + $"can then no longer serve these buckets: {string.Join(", ", open.Select(one => one.Bucket))}. Earlier backups of "
            + "this cluster lack the objects that were still in MinIO."
            + string.Concat(plan.Warnings.Except([MigrationReclaim.DryRunNotice]).Select(warning => $" {warning}"));
    }

    /// <summary>What an administrator agrees to with <c>follow</c>.</summary>
    public static string ConsequenceOfFollowing(MigratedBucket[] paused)
        => $"This deletes up to {Plural.Count(paused.Sum(one => one.Versions - one.VersionsLeft), "copied version")} that the "
            + $"source no longer has, from these buckets: {string.Join(", ", paused.Select(one => one.Bucket))}. This cluster "
            + "may have their only copy. Rewind keeps them only for its window, and only where it is on. The cutover "
            + "then also removes the migrated users and settings that the source lacks.";

    /// <summary>What is left, and what comes next.</summary>
    public static string Progress(MigrationStatus status)
    {
        MigratedBucket[] open = [.. status.Buckets.Where(one => one.Ended is null)];
        if (open.Length == 0)
            return "The migration has ended. 's3d admin migrate report' shows what was not migrated.";
        long versions = open.Sum(one => one.VersionsLeft), limit = open.Max(one => one.Limit);
        long again = open.Where(one => one.Cut is not null).Sum(one => one.Unchecked);
        long speed = open.Sum(one => one.BytesPerSecond);
        string?[] sentences =
        [
            open.Any(one => !one.Listed) ? "The source is still being listed." : null,
            open.Any(one => one is { Listed: true, Verifying: true }) ? "Verification of the listing is pending." : null,
            versions == 0 ? null
                : $"Remaining: {Plural.Count(versions, "version")} with {StatusTable.Bytes(open.Sum(one => one.BytesLeft))}.",
            versions == 0 || speed == 0 ? null : $"Speed: {StatusTable.Bytes(speed)}/s.",
            again == 0 ? null : $"Tags and locks remain to be rechecked for {Plural.Count(again, "version")}.",
            open.Any(one => one.Reclaim is not null)
                ? $"Deleted at the source: {Plural.Count(open.Sum(one => one.Reclaim?.Keys ?? 0), "key")} with "
                    + $"{StatusTable.Bytes(open.Sum(one => one.Reclaim?.Bytes ?? 0))}."
                : null,
            status.SecondsLeft is > 0 and long seconds ? $"About {DurationText.Format(seconds)} left." : null,
            limit == 0 ? null : $"Bandwidth limit: {StatusTable.Bytes(limit)}/s.",
            NextStep(open, status),
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    public static void Report(CommandContext context, MigrationReport report)
    {
        TextWriter to = context.Out;
        foreach (MigratedBucket one in report.Buckets)
        {
            to.WriteLine($"{one.Bucket} from {one.Remote}: {one.Phase}. "
                + $"Copied: {Plural.Count(one.Versions - one.VersionsLeft, "version")} "
                + $"with {StatusTable.Bytes(one.Bytes - one.BytesLeft)}, and {Plural.Count(one.DeleteMarkers, "delete marker")}."
                + (one.VersionsLeft > 0 ? $" Remaining: {Plural.Count(one.VersionsLeft, "version")}." : "")
                + (one.SizeOnly > 0 ? $" Compared by size only: {Plural.Count(one.SizeOnly, "version")}." : ""));
            if (one.Reclaim is { } reclaim)
            {
                to.WriteLine($"  Verified and deleted at the source: {Plural.Count(reclaim.Keys, "key")} with "
                    + $"{StatusTable.Bytes(reclaim.Bytes)}." + (reclaim.Kept > 0 ? $" Kept there: {reclaim.Kept:N0}." : ""));
            }
            else if (one.Verified is { } verified)
                to.WriteLine($"  {Verification(verified)}");
            else if (one.Phase == MigrationPhases.Done)
                to.WriteLine("  Not verified against a second listing: the migration ended before the upgrade to 0.4.0.");
        }

        foreach (IGrouping<string, ReportLine> kind in report.Lines.GroupBy(line => line.Kind))
        {
            to.WriteLine($"{Headings.GetValueOrDefault(kind.Key, kind.Key)} ({kind.Count():N0}):");
            foreach (ReportLine line in kind)
            {
                string what = line.VersionId is not null ? $"{line.Bucket}/{line.Name}, version {line.VersionId}"
                    : line is { Bucket: not null, Name: not null } ? $"{line.Bucket}/{line.Name}"
                    : line.Name ?? $"bucket {line.Bucket}";
                to.WriteLine(SafeText.Line($"  {what}: {line.Text}"));
            }
        }

        if (report.Buckets.Sum(one => one.Notes) - report.Lines.Count is > 0 and long unnamed)
            to.WriteLine($"Counted but not listed, because the report is full: {Plural.Count(unnamed, "further note")}.");
        if (report.Buckets.Count == 0)
            to.WriteLine(None);
        else if (report.Lines.Count == 0 && report.Buckets.All(one => one.Phase == MigrationPhases.Done))
            to.WriteLine(report.Warnings is [_, ..] ? "These buckets were migrated completely." : "Everything was migrated.");
        foreach (string warning in report.Warnings ?? [])
            to.WriteLine($"! {SafeText.Line(warning)}");
    }

    private static string NextStep(MigratedBucket[] open, MigrationStatus status)
    {
        if (open.Any(one => one.Paused))
            return "A paused migration can neither cut over nor finish.";
        if (open.Any(one => one.Phase == MigrationPhases.Copying))
            return "Next: stop all writes to the source, and run 's3d admin migrate cutover'.";
        if (open.Any(one => one.Reclaim is { Stopped: true }))
            return "The deletion at the source is stopped. 's3d admin migrate reclaim' continues it.";
        if (open.Any(one => one.Phase == MigrationPhases.Cut))
        {
            return status is { Drives: null, Space: null or { Fits: true } }
                ? "Clients can write to this cluster. Next: 's3d admin migrate finish --wait'."
                : "Clients can write to this cluster. Next, to give up the way back: 's3d admin migrate reclaim'.";
        }

        return open.All(one => one.Phase is MigrationPhases.Ending or MigrationPhases.Cancelled)
            ? "The migration is about to end."
            : status.Drives is null ? "Keep the source running until the migration has ended." : "Keep MinIO stopped.";
    }

    private static string Redundancy(MinioDriveStatus drives)
        => $"MinIO's drives: {drives.Drives - drives.Offline} of {drives.Drives} online, with {drives.DataShards}+"
            + $"{drives.ParityShards}. " + (drives.Spare < 0
                ? "Objects that are not converted yet cannot be read."
                : $"Objects that are not converted yet survive the loss of {Plural.Count(drives.Spare, "more drive")}.");

    private static string Verification(VerifiedCounts counts)
        => $"Verified: the source lists {Plural.Count(counts.Objects, "current object")} "
            + $"with {Plural.Count(counts.Bytes, "byte")}. "
            + $"Identical in this cluster: {counts.Same:N0} with {Plural.Count(counts.SameBytes, "byte")}."
            + (counts.Superseded > 0 ? $" Replaced or deleted by clients since the cutover: {counts.Superseded:N0}." : "")
            + (counts.Unreadable > 0 ? $" Unreadable: {counts.Unreadable:N0}." : "")
            + (counts.Unlisted > 0 ? $" In both stores, but not listed: {counts.Unlisted:N0}." : "")
            + (counts.Recovered > 0 ? $" Found only by the second listing: {Plural.Count(counts.Recovered, "version")}." : "")
            + $" Mismatches: {counts.Mismatches:N0}.";
}
