namespace Predastore.Actors.Raft;

/// <summary>A copy of the state outside the replica's directory. It follows the log, and can rebuild a damaged state.</summary>
public interface IMetadataCopies
{
    /// <summary>
    /// Takes committed entries that the state holds, on the applier's thread: it must return at once. Each start of the replica
    /// repeats those that the journal still has, and an installed snapshot leaves a gap.
    /// </summary>
    void Applied(IReadOnlyList<Entry> entries);

    /// <summary>
    /// Makes the copy durable up to an index, before the journal drops the entries up to there. It runs on a thread of its own,
    /// and may block for a bounded time. It does not throw: the journal is cut even if the copy stays behind.
    /// </summary>
    void Reach(ulong index, CancellationToken cancel);

    /// <summary>
    /// The states that the copy can rebuild for this replica, the best first. Each has the history of this replica's journal.
    /// The caller disposes each, and takes the first that it can read and whose position is in the journal.
    /// </summary>
    /// <param name="first">The entry before the journal's first. An earlier state is of no use.</param>
    /// <param name="last">The journal's last entry. A later state shows that the journal is outdated.</param>
    /// <param name="advanced">Called after each step.</param>
    IEnumerable<ISnapshotSource> Rebuild(LogPosition first, LogPosition last, Action? advanced = null);
}
