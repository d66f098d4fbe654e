using Google.Protobuf;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// A view that is pinned for hours stops the sweep of deleted rows. So a pass compares the replicas one key range at a time. Each
/// replica ends a range after the same number of bytes, and reports the key at which it has ended. Invariants: the ranges of a
/// pass leave no gap, and while there are suspects, every new comparison covers all keys.
/// </summary>
internal static class StateRanges
{
    /// <summary>True if most replicas have hashed the range, so that the pass need not wait long for the others.</summary>
    public static bool IsHashedByMajority(ReplicaComparisonRow row) => Ends(row).Count > row.Replicas.Count / 2;

    /// <summary>True if a replica has reported that keys follow the range.</summary>
    public static bool HasMore(ReplicaComparisonRow row) => Ends(row) is [{ IsEmpty: false }, ..];

    /// <summary>True if the comparison leaves out some keys.</summary>
    public static bool IsPartial(ReplicaComparisonRow row) => row.Range is { From.IsEmpty: false } || HasMore(row);

    /// <summary>The range of the comparison that begins after <paramref name="last"/>; null for all keys.</summary>
    public static StateRange? Next(ReplicaComparisonRow last, ulong bytesMax, ApplyContext context)
    {
        // The majority on one range may be wrong on another. Its snapshot would spread that, and outvote the last sound replica.
        if (last.Divergence is not null)
            return null;

        var newPass = new StateRange { PassIndex = context.Index, PassBeganMs = context.TimeMs };
        StateRange range = last.Range ?? newPass;

        // A replica that has lost its view gets a second chance, but one that always fails must not stop the pass.
        var next = new StateRange(range) { BytesMax = bytesMax, IsRepeated = false };
        bool wasLost = last.Replicas.Any(one => one is { HasHash: true, Hash.IsEmpty: true });
        if (!range.From.IsEmpty || HasMore(last))
        {
            if (!IsHashedByMajority(last) || (wasLost && !range.IsRepeated))
                return new(next) { IsRepeated = true };
            if (HasMore(last))
            {
                IEnumerable<uint> absent = last.Replicas.Where(one => one.Hash.IsEmpty).Select(one => one.Node);
                return new(next) { From = Ends(last)[0], Skipped = { absent.Except(range.Skipped) } };
            }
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
