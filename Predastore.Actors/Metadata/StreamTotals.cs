namespace Predastore.Actors.Metadata;

/// <summary>The positions in the <see cref="Sums"/> of replication streams. They are stored, so add only at the end.</summary>
public enum StreamSum
{
    Streams,
    Held,
    Sent,
    SentBytes,
    Kept,
    Degraded,
    Comparisons,
    ShallowComparisons,
    ComparisonsWithoutRepair,
    ComparisonsWithoutSkips,

    /// <summary>Comparisons that have ended, and skipped every version.</summary>
    EmptyComparisons,
    Compared,
    Mended,
    Left,
    Extra,

    /// <summary>The first of one position for each <see cref="SkipReason"/>.</summary>
    Skipped = 20,
}

/// <content>What the status says about several streams, apart from their backlogs and faults.</content>
public sealed partial class StreamTotals
{
    public long this[StreamSum sum] => Sums?[(int)sum] ?? 0;

    /// <summary>Adds a stream, with its last comparison that has ended.</summary>
    public StreamTotals Add(ReplicationStreamRow stream)
    {
        (Sums ??= new()).AddAt(0, 1, stream.Held, stream.Sent, stream.SentBytes, stream.Kept, stream.Degraded);
        return Add(stream.Checked);
    }

    public StreamTotals Add(StreamComparison? check)
    {
        if (check is null)
            return this;
        (StartedMs, EndedMs) = this[StreamSum.Comparisons] == 0
            ? (check.StartedMs, check.EndedMs)
            : (Math.Min(StartedMs, check.StartedMs), Math.Min(EndedMs, check.EndedMs));
        bool isEmpty = check is { EndedMs: > 0, Compared: 0, Skipped.OfSource: > 0 };
        (Sums ??= new()).AddAt(
            (int)StreamSum.Comparisons, 1, check.Deep ? 0 : 1, check.Repair ? 0 : 1, check.Skipped is null ? 1 : 0,
            isEmpty ? 1 : 0, check.Compared, check.Mended, check.Left, check.Extra);
        Sums.AddAt((int)StreamSum.Skipped, [.. check.Skipped?.ByReason ?? []]);
        return this;
    }
}
