using Predastore.Actors.Raft.History;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// Reads the entries for a copy from the Raft history, when <see cref="RecentLog"/> no longer has them. On a busy store that
/// buffer holds only seconds, so a copy could otherwise never catch up after its snapshot. Its calls read the disk.
/// </summary>
internal static class HistoryTail
{
    /// <param name="history">Of this node's replica.</param>
    /// <param name="after">The end of the copy.</param>
    /// <param name="journalStart">The entry before the first of the journal. The history ends there, or later.</param>
    /// <param name="isBusy">True if the journal grows so fast that it will soon be cut.</param>
    public static TailReply Read(RaftHistory history, TailRequest after, ulong journalStart, bool isBusy)
    {
        TailReply reply = Find(history, after, journalStart, isBusy);
        if (reply.State != TailState.Gap)
            history.Hold(after.Index);
        return reply;
    }

    private static TailReply Find(RaftHistory history, TailRequest after, ulong journalStart, bool isBusy)
    {
        // The next entry is still in the journal, and the history gets it at the next cut. On a quiet store that may take hours.
        if (after.Index >= journalStart)
            return new TailReply { State = isBusy && history.Continues(journalStart) ? TailState.Unavailable : TailState.Gap };
        var reply = new TailReply { State = TailState.More };
        ulong at = after.Index;
        for (long bytes = 0; at < journalStart && bytes < RecentLog.ReplyBytes; at = reply.Entries[^1].Index)
        {
            if (history.Read(at, journalStart) is not { } found
                || (at == after.Index && !Follows(history, after, found.TermBefore)))
                return new TailReply { State = TailState.Gap };
            reply.Entries.Add(found.Entries);
            bytes += found.Entries.Sum(entry => (long)entry.CalculateSize());
        }

        return reply;
    }

    // After a rollback another entry may have the same index and term.
    private static bool Follows(RaftHistory history, TailRequest after, ulong termBefore) => termBefore == after.Term
        && (after.Checksum == 0 || (history.Read(after.Index - 1, after.Index) is { Entries: [var last, ..] }
            && new MetadataCopyEnd(after.Index, after.Term, after.Checksum, 0).Matches(last)));
}
