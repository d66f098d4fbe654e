namespace Predastore.Actors.Raft.Core;

/// <summary>When a journal is cut, and where.</summary>
/// <param name="Entries">Entries, beside the tail, after which it is cut.</param>
/// <param name="Tail">Entries kept for followers that are a little behind.</param>
/// <param name="Bytes">
/// Bytes of applied entries after which it is cut. The tail has at most an eighth of them, because each cut writes it again in one
/// event, and all writes wait for that.
/// </param>
/// <param name="BytesMax">Entry bytes after which it is cut whatever is still needed of it.</param>
public readonly record struct Compaction(int Entries, int Tail, long Bytes, long BytesMax)
{
    /// <summary>The rule for a state that takes so many times as much between two flushes.</summary>
    public Compaction Times(int scale)
        => scale <= 1 ? this : this with { Entries = Entries * scale, Bytes = Math.Min(Bytes, BytesMax / 2 / scale) * scale };

    /// <summary>The rule for a disk of this size, which the journal must not fill; 0 stands for an unknown size.</summary>
    public Compaction On(long diskBytes)
        => diskBytes == 0 ? this : this with { Bytes = Math.Min(Bytes, Math.Max(1 << 20, diskBytes / 64)) };

    /// <summary>The last entry to drop; null if it is not time.</summary>
    /// <param name="log">The log.</param>
    /// <param name="applied">Last entry that the state machine holds.</param>
    /// <param name="needed">
    /// A replica that receives a snapshot needs all entries after this one. If they were dropped, it would need another snapshot, and under load
    /// never catch up.
    /// </param>
    public ulong? Due(RaftLog log, ulong applied, ulong needed = ulong.MaxValue)
    {
        ulong to = Math.Min(applied, log.Persisted);
        if (to <= log.BaseIndex)
            return null;
        if (log.Bytes <= BytesMax)
        {
            bool due = applied - log.BaseIndex > (ulong)Entries + (ulong)Tail
                || (log.Bytes > Bytes && log.Bytes - log.BytesOf(to + 1, log.LastIndex) > Bytes);
            if (!due)
                return null;
            ulong first = Math.Max(log.BaseIndex, to - Math.Min(to, (ulong)Tail));
            for (long kept = 0; to > first && (kept += log.At(to).Data.Length) <= Bytes / 8;)
                to--;

            // Do not cut a part of it, because the event would repeat everything that is kept.
            if (to > needed)
                return null;
        }

        return to > log.BaseIndex ? to : null;
    }

    /// <summary>The first event of the compacted journal. The state machine durably holds everything before the given entry.</summary>
    public static JournalEvent Event(RaftLog log, ulong to, ulong term, ReplicaId vote, string folder)
    {
        var saved = new JournalEvent
        {
            Term = term,
            VotedFor = vote.ToWire(),
            Installed = new SnapshotMeta
            {
                Index = to,
                Term = log.TermOf(to)!.Value,
                Configuration = log.MembershipAt(to).ToWire(),
                Folder = folder,
            },
        };
        if (log.Persisted > to)
        {
            saved.FirstIndex = to + 1;
            saved.Entries.AddRange(log.Slice(to + 1, log.Persisted, long.MaxValue));
        }

        return saved;
    }
}
