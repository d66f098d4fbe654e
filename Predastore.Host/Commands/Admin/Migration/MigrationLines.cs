using Predastore.Host.Client;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary>Moves and their reports, for people.</summary>
internal static class MigrationLines
{
    private const string None = "There is no move. 's3d admin move start' begins one.";

    private static readonly Dictionary<string, string> Headings = new()
    {
        ["unreadable"] = "The old store does not send these versions. The move tries again",
        ["mismatch"] = "The verification has found these differences from the source",
        ["dropped"] = "These versions were given up",
        ["late write lost"] = "These versions were written to the old store after the cut, and did not move",
        ["late write"] = "These versions were written to the old store after the cut, and have moved",
        ["changed"] = "These versions have moved, but something of them differs",
        ["setting"] = "These users and settings did not carry over as they were",
    };

    public static void Start(TextWriter to, MigrationStarted start)
    {
        ImportReport.Write(to, start.Imported, [], dryRun: false);
        if (start.Started.Count > 0)
            to.WriteLine($"The move has begun ({start.Started.Count}): {string.Join(", ", start.Started)}");
        if (start.Known.Count > 0)
            to.WriteLine($"The move had begun before ({start.Known.Count}): {string.Join(", ", start.Known)}");
        foreach (RefusedBucket refused in start.Refused)
            to.WriteLine(SafeText.Line($"The bucket {refused.Bucket} cannot move. {refused.Reason}"));
        if (start.Started.Count > 0)
            to.WriteLine("These buckets take no writes here until the cut. 's3d admin move status' shows the progress.");
        foreach (string warning in start.Warnings)
            to.WriteLine($"! {warning}");
        if (start is { Started: [], Known: [], Refused: [] })
            to.WriteLine("The remote has no bucket that its key can see.");
    }

    public static void Status(CommandContext context, MigrationStatus status)
    {
        if (status.Buckets.Count == 0)
        {
            context.Out.WriteLine(None);
            return;
        }

        Table table = Tables.New(
            "Bucket", "Remote", "Phase", "Versions here", "Bytes here", "Delete markers", "Failing", "Notes");
        foreach (MigratedBucket one in status.Buckets)
        {
            string more = one is { Listed: false, Ended: null } ? "+" : "";
            Tables.Row(
                table, one.Bucket, one.Remote, one.Phase, $"{one.Versions - one.VersionsLeft:N0} of {one.Versions:N0}{more}",
                $"{StatusTable.Bytes(one.Bytes - one.BytesLeft)} of {StatusTable.Bytes(one.Bytes)}{more}",
                $"{one.DeleteMarkers:N0}", $"{one.Failing:N0}", $"{one.Notes:N0}");
        }

        Tables.ConsoleFor(context).Write(table);
        context.Out.WriteLine(Progress(status));
        foreach (string line in status.Buckets.Select(one => one.Error).OfType<string>().Distinct().Concat(status.Warnings))
            context.Out.WriteLine($"! {SafeText.Line(line)}");
        if (status.Buckets.Any(one => one.Failing > 0))
            context.Out.WriteLine("! Some versions fail. 's3d admin move report' says why.");
    }

    /// <summary>What is left, and what comes next.</summary>
    public static string Progress(MigrationStatus status)
    {
        MigratedBucket[] open = [.. status.Buckets.Where(one => one.Ended is null)];
        if (open.Length == 0)
            return "The move has ended. 's3d admin move report' shows what did not carry over.";
        long versions = open.Sum(one => one.VersionsLeft), limit = open.Max(one => one.Limit);
        long again = open.Where(one => one.Cut is not null).Sum(one => one.Unchecked);
        long speed = open.Sum(one => one.BytesPerSecond);
        string?[] sentences =
        [
            open.Any(one => !one.Listed) ? "The old store is still being listed." : null,
            open.Any(one => one is { Listed: true, Verifying: true }) ? "A second listing is still to be compared." : null,
            versions == 0 ? null
                : $"Still to come: {Count(versions, "version")} with {StatusTable.Bytes(open.Sum(one => one.BytesLeft))}.",
            versions == 0 || speed == 0 ? null : $"The speed is {StatusTable.Bytes(speed)}/s.",
            again == 0 ? null : $"Tags and locks are read again for {Count(again, "version")}.",
            status.SecondsLeft is > 0 and long seconds ? $"About {TimeOf(seconds)} left." : null,
            limit == 0 ? null : $"The limit is {StatusTable.Bytes(limit)}/s.",
            open.Any(one => one.Phase == "copying") ? "Next: stop the writes to the old store, and run 's3d admin move cut'."
                : open.Any(one => one.Phase == "cut") ? "Clients can write here. Next: 's3d admin move finish --wait'."
                : open.All(one => one.Phase is "ending" or "cancelled") ? "The move is about to end."
                : "Keep the old store running until the move has ended.",
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    public static void Report(CommandContext context, MigrationReport report)
    {
        TextWriter to = context.Out;
        foreach (MigratedBucket one in report.Buckets)
        {
            to.WriteLine($"{one.Bucket} from {one.Remote}: {one.Phase}. "
                + $"Here: {Count(one.Versions - one.VersionsLeft, "version")} "
                + $"with {StatusTable.Bytes(one.Bytes - one.BytesLeft)}, and {Count(one.DeleteMarkers, "delete marker")}."
                + (one.VersionsLeft > 0 ? $" Still to come: {Count(one.VersionsLeft, "version")}." : "")
                + (one.SizeOnly > 0 ? $" Compared by size only: {Count(one.SizeOnly, "version")}." : ""));
            if (one.Verified is { } verified)
                to.WriteLine($"  {Verification(verified)}");
            else if (one.Phase == "done")
                to.WriteLine("  Not verified against a second listing: the migration ended before the upgrade to 0.4.0.");
        }

        foreach (IGrouping<string, ReportLine> kind in report.Lines.GroupBy(line => line.Kind))
        {
            to.WriteLine($"{Headings.GetValueOrDefault(kind.Key, kind.Key)} ({kind.Count():N0}):");
            foreach (ReportLine line in kind)
            {
                string what = line.VersionId is not null ? $"{line.Bucket}/{line.Name}, version {line.VersionId}"
                    : line.Name ?? $"bucket {line.Bucket}";
                to.WriteLine(SafeText.Line($"  {what}: {line.Text}"));
            }
        }

        if (report.Buckets.Sum(one => one.Notes) - report.Lines.Count is > 0 and long unnamed)
            to.WriteLine($"The cluster has counted {Count(unnamed, "further note")}, which were too many to keep.");
        if (report.Buckets.Count == 0)
            to.WriteLine(None);
        else if (report.Lines.Count == 0 && report.Buckets.All(one => one.Phase == "done"))
            to.WriteLine("Everything has carried over.");
    }

    private static string Verification(VerifiedCounts counts)
        => $"Verified: the source lists {Count(counts.Objects, "current object")} with {Count(counts.Bytes, "byte")}. "
            + $"The same here: {counts.Same:N0} with {Count(counts.SameBytes, "byte")}."
            + (counts.Superseded > 0 ? $" Replaced or deleted here since the cutover: {counts.Superseded:N0}." : "")
            + (counts.Unreadable > 0 ? $" Unreadable: {counts.Unreadable:N0}." : "")
            + (counts.Unlisted > 0 ? $" In both stores, but not listed: {counts.Unlisted:N0}." : "")
            + (counts.Recovered > 0 ? $" Omitted by the first listing, and fetched: {Count(counts.Recovered, "version")}." : "")
            + $" Mismatches: {counts.Mismatches:N0}.";

    private static string Count(long number, string noun) => $"{number:N0} {noun}{(number == 1 ? "" : "s")}";

    private static string TimeOf(long seconds) => seconds switch
    {
        < 120 => Count(seconds, "second"),
        < 2 * 3600 => Count(seconds / 60, "minute"),
        < 48 * 3600 => Count(seconds / 3600, "hour"),
        _ => Count(seconds / (24 * 3600), "day"),
    };
}
