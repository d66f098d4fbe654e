using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>
/// Counts the compared and skipped versions of a range. Findings about versions that no rule covers are reworded, because
/// resending cannot repair them.
/// </summary>
internal sealed class RangeTally
{
    private const string OlderThanRule =
        "The target has a replica, but the version is older than its rule, so its changes are not "
        + "sent. Enable ExistingObjectReplication in the rule.";

    public RangeTally(ReplicatedRange range, ComparisonResult result)
    {
        List<Finding> findings = [.. result.Findings];
        ILookup<(string, Position?), Finding> found = findings.ToLookup(one => (one.Key, (Position?)one.Slot));
        HashSet<(string, Position?)> replicated = [.. result.Replicated.Select(SlotOf)];
        replicated.UnionWith(range.Versions.Where(one => !one.IsCovered).Select(SlotOf)
            .Where(slot => found[slot].All(one => one.Kind != FindingKind.FindingMissing)));
        long count = 0;
        foreach (BacklogVersion row in range.Versions.Concat(range.Uncovered)
            .Where(one => ComparisonWorker.IsWithin(one.Version, result.Until)))
        {
            bool isCompared = row.Backlog is null && (row.IsCovered || replicated.Contains(SlotOf(row)));
            if (isCompared)
                count++;
            else
                Skipped.Add(row.Backlog is null ? row.Uncovered : SkipReason.SkipWaiting);
            if (row.IsCovered)
                continue;
            Finding? finding = found[SlotOf(row)].FirstOrDefault();
            findings.RemoveAll(found[SlotOf(row)].Contains);
            if (isCompared && ReportOf(row, finding) is { } report)
                findings.Add(report);
        }

        foreach (SkipReason reason in result.Skipped)
            Skipped.Add(reason);
        Findings = findings;
        Compared = (uint)Math.Max(0, count - result.Skipped.Count(reason => reason != SkipReason.SkipTargetClients));
    }

    public uint Compared { get; }

    public SkipCounts Skipped { get; } = new();

    public IReadOnlyList<Finding> Findings { get; }

    private static (string, Position?) SlotOf(BacklogVersion row) => (row.Version.Key, row.Version.Slot);

    private static Finding? ReportOf(BacklogVersion row, Finding? finding)
    {
        FindingKind kind = finding?.Kind == FindingKind.FindingDamaged ? FindingKind.FindingDamaged : FindingKind.FindingChanged;
        if (row.Uncovered == SkipReason.SkipOlderThanRule)
            return RangeComparer.FindingOf(kind, row.Version, $"{finding?.Text} {OlderThanRule}".TrimStart());
        return finding is null
            ? null
            : RangeComparer.FindingOf(
                kind, row.Version, $"{finding.Text} No enabled rule covers the version, so nothing is sent.");
    }
}
