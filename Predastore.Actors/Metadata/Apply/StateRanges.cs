using Google.Protobuf;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// A view that is pinned for hours stops the sweep of deleted rows. So a pass compares the replicas one key range at a time. Each
/// replica ends a range after the same number of bytes, and reports the key at which it has ended. Invariants: the ranges of a
/// pass leave no gap, and while there are suspects, every comparison covers the keys at which they were found to differ.
/// </summary>
internal static class StateRanges
{
    /// <summary>True if most replicas have hashed the range, so that the pass need not wait long for the others.</summary>
    public static bool IsHashedByMajority(ReplicaComparisonRow row) => Ends(row).Count > row.Replicas.Count / 2;

    /// <summary>True if a replica has reported that keys follow the range.</summary>
    public static bool HasMore(ReplicaComparisonRow row) => Ends(row) is [{ IsEmpty: false }, ..];

    /// <summary>The range of the comparison that begins after <paramref name="last"/>.</summary>
    public static StateRange Next(ReplicaComparisonRow last, ulong bytesMax, ApplyContext context)
    {
        var newPass = new StateRange { PassIndex = context.Index, PassBeganMs = context.TimeMs };
        StateRange range = last.Range ?? newPass;
        List<ByteString> ends = Ends(last);

        // After further writes, a limit in bytes could end the range before the row that differs. Two replicas that differ do so
        // below the lower of their ends, so the second highest end covers every pair.
        if (last.Divergence is not null)
        {
            ByteString until = ends is [.., var end, _] ? end : ByteString.Empty;
            return range.BytesMax == 0 ? range : new(range) { BytesMax = 0, Until = until };
        }

        // A replica that has lost its view gets a second chance, but one that always fails must not stop the pass.
        var next = new StateRange(range) { BytesMax = bytesMax, Until = ByteString.Empty, IsRepeated = false };
        bool wasLost = last.Replicas.Any(one => one is { HasHash: true, Hash.IsEmpty: true });
        if (!range.From.IsEmpty || HasMore(last))
        {
            if (!IsHashedByMajority(last) || (wasLost && !range.IsRepeated))
                return new(next) { IsRepeated = true };
            if (HasMore(last))
                return new(next) { From = ends[0] };
        }

        return new(newPass) { BytesMax = bytesMax };
    }

    // In key order, in which the empty end is the last.
    private static List<ByteString> Ends(ReplicaComparisonRow row)
    {
        List<ByteString> ends = [.. row.Replicas.Where(one => !one.Hash.IsEmpty).Select(one => one.End)];
        ends.Sort((a, b) => a.IsEmpty || b.IsEmpty ? a.IsEmpty.CompareTo(b.IsEmpty) : a.Span.SequenceCompareTo(b.Span));
        return ends;
    }
}
