using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Records the comparison of a bucket with its target, and requeues what the target lacks. The worker compares outside the log
/// while clients write, so each finding is checked against the rows again. A range counts only at the stored cursor, and so once.
/// </summary>
internal sealed class ComparisonProgress(ApplyContext context, Backlog backlog, ReplicationStreamRow stream, BucketLink link)
{
    private const int FindingsMax = 1000;

    // Versions that only the target has can be many, and must leave room for the other findings.
    private const int ExtraFindingsMax = FindingsMax / 2;

    private readonly MetadataWriter _rows = context.Rows;

    public void Apply(ChangeLink change)
    {
        // A running comparison starts over, because it may have passed what the caller asks about.
        if (change.Check is { } wanted)
            Begin(isDeep: wanted.Deep || stream.Check is { Deep: true }, wanted.Repair);
        if (change.Compared is not { } range || stream.Check is not { } comparison
            || comparison.StartedMs != range.StartedMs || comparison.Place != range.After)
            return;

        foreach (Finding finding in range.Findings)
        {
            // A slot in the backlog is expected to differ.
            if (_rows.Backlog(stream.Id, finding.Key, finding.Slot) is not null)
                continue;
            VersionRow? row = _rows.InSlot(stream.BucketId, finding.Key, finding.Slot);
            if (StillApplies(finding, row, includesUncovered: range.Skipped is not null))
                Record(comparison, finding, row);
        }

        if (!range.More)
            FinishRange(comparison, range);
    }

    private void Begin(bool isDeep, bool repairs)
    {
        foreach ((byte[] key, _) in _rows.Page(KeySchema.OfStream(KeySchema.FindingTable, stream.Id), [], FindingsMax))
            _rows.Delete(key);

        // The start time identifies the comparison, so it grows even under a wrong clock.
        long previousMs = Math.Max(stream.Check?.StartedMs ?? 0, stream.Checked?.StartedMs ?? 0);
        long startedMs = Math.Max(context.TimeMs, previousMs + 1);
        stream.Check = new StreamComparison { StartedMs = startedMs, Deep = isDeep, Repair = repairs };
    }

    private bool StillApplies(Finding finding, VersionRow? row, bool includesUncovered) => finding.Kind switch
    {
        FindingKind.FindingExtra => row is null,

        // A fault in the replica of a version that no rule covers is reported, but nothing is sent.
        FindingKind.FindingChanged or FindingKind.FindingDamaged when includesUncovered => row is not null,
        _ => row is not null && _rows.Covers(link, row),
    };

    private void Record(StreamComparison comparison, Finding finding, VersionRow? row)
    {
        switch (finding.Kind)
        {
            case FindingKind.FindingMissing or FindingKind.FindingBehind:
                Resend(finding, row!, comparison.Repair);
                comparison.Mended++;
                break;
            case FindingKind.FindingExtra:
                if (++comparison.Extra > ExtraFindingsMax)
                    return;
                break;
            default:
                comparison.Left++;
                break;
        }

        long number = comparison.Mended + comparison.Left + Math.Min(comparison.Extra, ExtraFindingsMax);
        if (number <= FindingsMax)
            _rows.Put(KeySchema.Numbered(KeySchema.FindingTable, stream.Id, (ulong)number), finding);
    }

    private void Resend(Finding finding, VersionRow row, bool repairs)
    {
        if (finding.Kind == FindingKind.FindingMissing)
        {
            S3ReplicaRecords.Remove(_rows, stream, finding.Key, finding.Slot);
        }
        else if (finding.Rewrite)
        {
            S3Replica replica = _rows.S3ReplicaOf(stream.Id, finding.Key, finding.Slot) ?? new S3Replica();
            replica.Rewrite = true;
            S3ReplicaRecords.Put(_rows, stream, finding.Key, finding.Slot, replica);
        }

        backlog.Requeue(stream, row);
        if (repairs)
            backlog.Update(stream, row, entry => entry.Repair(finding));
    }

    private void FinishRange(StreamComparison comparison, ComparedRange range)
    {
        comparison.Place = range.Until;
        comparison.Compared += range.Compared;
        if (range.After.IsEmpty)
            comparison.Skipped = range.Skipped;
        else
            comparison.Skipped?.Add(range.Skipped);
        if (range.Until.IsEmpty)
            (comparison.EndedMs, stream.Checked, stream.Check) = (context.TimeMs, comparison, null);
    }
}
