using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>Counts the compared and skipped versions of a range, and turns findings on uncovered ones into reports.</summary>
internal sealed class RangeTally
{
    private const string Forgotten = "The target has a replica, but the version is older than its rule, so its changes are not "
        + "sent. Enable ExistingObjectReplication in the rule.";

    public RangeTally(ReplicatedRange range, Compared compared)
    {
        List<Finding> findings = [.. compared.Findings];
        ILookup<(string, Position?), Finding> found = findings.ToLookup(one => (one.Key, (Position?)one.Slot));
        HashSet<(string, Position?)> replicated = [.. compared.Replicated.Select(SlotOf)];
        replicated.UnionWith(range.Versions.Where(one => !one.IsCovered).Select(SlotOf)
            .Where(slot => found[slot].All(one => one.Kind != FindingKind.FindingMissing)));
        long count = 0;
        foreach (BacklogVersion row in range.Versions.Concat(range.Uncovered)
            .Where(one => ComparisonWorker.IsWithin(one.Version, compared.Until)))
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

        foreach (SkipReason reason in compared.Skipped)
            Skipped.Add(reason);
        Findings = findings;
        Compared = (uint)Math.Max(0, count - compared.Skipped.Count(reason => reason != SkipReason.SkipTargetClients));
    }

    public uint Compared { get; }

    public SkipCounts Skipped { get; } = new();

    public IReadOnlyList<Finding> Findings { get; }

    private static (string, Position?) SlotOf(BacklogVersion row) => (row.Version.Key, row.Version.Slot);

    private static Finding? ReportOf(BacklogVersion row, Finding? finding)
    {
        FindingKind kind = finding?.Kind == FindingKind.FindingDamaged ? FindingKind.FindingDamaged : FindingKind.FindingChanged;
        string? text = row.Uncovered == SkipReason.SkipOlderThanRule ? $"{finding?.Text} {Forgotten}".TrimStart()
            : finding is null ? null : $"{finding.Text} No enabled rule covers the version, so nothing is sent.";
        return text is null ? null : RangeComparer.FindingOf(kind, row.Version, text);
    }
}
