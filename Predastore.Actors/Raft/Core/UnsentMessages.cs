namespace Predastore.Actors.Raft.Core;

/// <summary>
/// Merges a message into one that still waits for the same Ready. Otherwise every proposal would cost an append, an
/// acknowledgement and a commit notice for each follower. Pure.
/// </summary>
internal static class UnsentMessages
{
    // A merged append must still fit on the control connection.
    private const int MergedBytesMax = 30 << 10;
    private const int EntryOverheadBytes = 32;

    /// <summary>Adds entries to the last append for a follower, if they continue it and fit.</summary>
    public static bool TryExtendAppend(
        List<RaftMessage> unsent, ReplicaId to, ulong term, ulong commit, IReadOnlyList<Entry> entries, int bytesMax)
    {
        if (entries.Count == 0 || LastTo(unsent, to, term) is not { Type: MessageType.MessageAppend } append
            || append.LogIndex + (ulong)append.Entries.Count + 1 != entries[0].Index
            || BytesOf(append.Entries) + BytesOf(entries) > Math.Min(bytesMax, MergedBytesMax))
            return false;
        append.Entries.AddRange(entries);
        append.Commit = commit;
        return true;
    }

    /// <summary>A new append with the entries of both; null unless the second continues the first.</summary>
    public static RaftMessage? Join(RaftMessage first, RaftMessage? second)
    {
        if (first.Type != MessageType.MessageAppend || second?.Type != MessageType.MessageAppend || first.Term != second.Term
            || !Equals(first.To, second.To) || first.LogIndex + (ulong)first.Entries.Count != second.LogIndex)
            return null;
        var joined = new RaftMessage(second) { LogIndex = first.LogIndex, LogTerm = first.LogTerm };
        joined.Entries.Clear();
        joined.Entries.AddRange([.. first.Entries, .. second.Entries]);
        return joined;
    }

    /// <summary>Raises the last acknowledgement for a leader, which covers all entries up to its index.</summary>
    public static bool TryRaiseAcknowledgement(List<RaftMessage> unsent, ReplicaId to, ulong term, ulong index)
    {
        if (LastTo(unsent, to, term) is not { Type: MessageType.MessageAppendReply, Reject: false } reply)
            return false;
        reply.LogIndex = Math.Max(reply.LogIndex, index);
        return true;
    }

    private static RaftMessage? LastTo(List<RaftMessage> unsent, ReplicaId to, ulong term)
    {
        for (int i = unsent.Count - 1; i >= 0; i--)
        {
            if (ReplicaId.From(unsent[i].To) == to)
                return unsent[i].Term == term ? unsent[i] : null;
        }

        return null;
    }

    private static long BytesOf(IReadOnlyList<Entry> entries)
    {
        long bytes = 0;
        for (int i = 0; i < entries.Count; i++)
            bytes += entries[i].Data.Length + EntryOverheadBytes;
        return bytes;
    }
}
