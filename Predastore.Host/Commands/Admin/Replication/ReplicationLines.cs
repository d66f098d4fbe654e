using Predastore.Host.Client;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Protocol;
using Predastore.Shards;
using static Predastore.Http.Admin.Replication.ReplicationText;
using static Predastore.Shards.Plural;

namespace Predastore.Host.Commands.Admin.Replication;

/// <summary>Formats replication reports. Object keys and a remote's errors are untrusted, so every line is escaped.</summary>
internal static class ReplicationLines
{
    private static readonly Dictionary<string, string> Headings = new()
    {
        ["missing"] = "These versions were missing at the target, and are being resent",
        ["behind"] = "These versions were outdated or wrong at the target, and are being resent",
        ["changed"] = "These versions differ at the target. "
            + "'s3d admin replication verify --repair' repairs what it safely can",
        ["extra"] = "These versions exist only at the target, and are kept",
        ["damaged"] = "The content of these versions differs, or one side cannot read it",
    };

    public static void Status(TextWriter to, ReplicationReport report)
    {
        if (report is { Outgoing: [], Incoming: [], Site: null })
            to.WriteLine("No bucket is replicated from or to this cluster.");
        Write(to, ReplicationSummary.Site(report.Site));
        Write(to, report.Outgoing.SelectMany(Outgoing));
        Write(to, report.Incoming.SelectMany(ReplicationSummary.Incoming));
        if (report.Unreplicated is var (count, names))
        {
            string more = count > names.Count ? $" and {count - names.Count} more" : "";
            Write(to, [$"Not replicated, or only in part: {string.Join(", ", names)}{more}."]);
        }

        Write(to, report.Warnings.Select(warning => $"! {warning}"));
    }

    public static void Removed(TextWriter to, ReplicationRemoved removed)
    {
        foreach (OutgoingReplication one in removed.Removed)
        {
            Write(to, [$"{one.Bucket} is no longer replicated to {one.Remote}/{one.Target}. Existing replicas are kept."]);
            to.WriteLine(one.CompleteUntil is { } until
                ? $"  Everything acknowledged before {TimeText.Format(until)} is replicated."
                : "  Its existing versions were still being listed, so any of them may be missing at the target.");
            if (one.Waiting > 0)
                to.WriteLine($"  Not sent: {Count(one.Waiting, "version")} with {StatusTable.Bytes(one.WaitingBytes)}.");
        }

        if (removed.Unsent.Count > 0)
            to.WriteLine("These versions were not replicated:");
        Write(to, Versions(removed.Unsent, removed.Removed.Sum(one => one.Waiting), "  "));
    }

    public static void Findings(TextWriter to, FindingList list)
    {
        if (list.Comparison is { } check)
            Write(to, [$"{(check.Ended is null ? "So far" : "Total")}: {Figures(check)}.", .. Skipped(check, "")]);
        if (list is { Findings: [], Counted: 0 })
            to.WriteLine("There are no findings. 's3d admin replication status' shows the time of the last comparison.");
        foreach (IGrouping<string, ReplicationFinding> kind in list.Findings.GroupBy(one => one.Kind))
        {
            to.WriteLine($"{Headings.GetValueOrDefault(kind.Key, kind.Key)} ({kind.Count():N0}):");
            Write(to, kind.Select(one
                => $"  {one.Bucket}/{one.Key}, version {one.VersionId}, at {one.Remote}/{one.Target}"
                    + (one.Text.Length > 0 ? $": {one.Text}" : "")));
        }

        if (list.Counted - list.Findings.Count is > 0 and long unnamed)
            to.WriteLine($"Counted but not listed, because the list is full: {Count(unnamed, "further finding")}.");
    }

    private static void Write(TextWriter to, IEnumerable<string> lines)
    {
        foreach (string line in lines)
            to.WriteLine(SafeText.Line(line));
    }

    private static IEnumerable<string> Outgoing(OutgoingReplication one)
    {
        foreach (string line in ReplicationSummary.Outgoing(one))
            yield return line;
        foreach (string line in Versions(one.Failures, one.Failed, "    "))
            yield return line;
        IEnumerable<ReplicationFault> faults = one.Failures.Select(failed => failed.Error).OfType<ReplicationFault>();
        foreach (ReplicationFault fault in faults.DistinctBy(fault => fault.Class))
            yield return $"  What to do about '{fault.Class}': {fault.Advice}";
        if (one is { Error: { } error, ErrorSince: { } since })
            yield return $"  Blocked since {TimeText.Format(since)}. The reason is {Reason(error)}";
        if (one.Deleted > 0)
            yield return $"  Deleted at the source: {Count(one.Deleted, "bucket")}. Their last deletions are still being sent.";
        yield return $"  Sent so far: {Count(one.Sent, "version")} with {StatusTable.Bytes(one.SentBytes)}."
            + (one.Kept > 0 ? $" The target has declined {Count(one.Kept, "deletion")}." : "");
        if (one.Degraded > 0)
            yield return $"  Sent without attributes that the target rejects: {Count(one.Degraded, "version")}.";
        foreach (DegradedVersion version in one.DegradedVersions)
            yield return $"    {version.Bucket}/{version.Key}, version {version.VersionId}: {string.Join(", ", version.Dropped)}";
        if (one.Comparing is { } running)
            yield return $"  A {KindOf(running, one)} is running since {TimeText.Format(running.Started)}: {Figures(running)}.";
        if (one.Compared is { Ended: { } ended } last)
            yield return $"  The last {KindOf(last, one)} ended at {TimeText.Format(ended)}: {Figures(last)}.";
        foreach (string line in Skipped(one.Compared, "  "))
            yield return line;
    }

    private static IEnumerable<string> Skipped(ReplicationComparison? check, string indent)
    {
        if (check is { Skipped: null, Versions: 0, Ended: not null })
            yield return $"{indent}It compared nothing. Below feature level 4 it cannot say whether it skipped versions.";
        if (check?.Skipped is not { } skipped)
            yield break;
        (long Count, string Why)[] reasons =
        [
            (skipped.NoRule, "not covered by a rule"), (skipped.OlderThanRule, "older than the rule"),
            (skipped.Waiting, "still waiting"), (skipped.TargetClients, "written by the target's clients"),
            (skipped.CustomerKey, "with SSE-C"), (skipped.NotCurrent, "noncurrent, for a target without versioning"),
            (skipped.Unsupported, "that the target cannot hold"),
        ];
        if (reasons.Sum(one => one.Count) is > 0 and long all)
        {
            yield return $"{indent}It skipped {Count(all, "version")}: "
                + $"{string.Join("; ", reasons.Where(one => one.Count > 0).Select(one => $"{one.Count:N0} {one.Why}"))}.";
        }

        if (check.Unverified > 0)
            yield return $"{indent}Not verified: it compared no version of {Count(check.Unverified, "non-empty bucket")}.";
    }

    private static IEnumerable<string> Versions(IReadOnlyList<UnsentVersion> named, long all, string indent)
    {
        foreach (UnsentVersion one in named)
        {
            yield return $"{indent}{one.Bucket}/{one.Key}, {(one.Deletion ? "deletion of " : "")}version {one.VersionId}"
                + (one.Error is null ? "" : $": {Reason(one.Error)}");
        }

        if (named.Count > 0 && all > named.Count)
            yield return $"{indent}and {all - named.Count:N0} more";
    }

    private static string KindOf(ReplicationComparison check, OutgoingReplication of)
        => $"{(check.Deep ? "deep " : "")}comparison{(of.Bucket is null ? $" of {Count(check.Buckets, "bucket")}" : "")}";

    private static string Figures(ReplicationComparison check)
        => $"{Count(check.Versions, "version")} compared, {check.Mended:N0} resent, {Count(check.Left, "difference")} left"
            + (check.Extra > 0 ? $", {check.Extra:N0} only at the target" : "");
}
