namespace Predastore.Actors.Raft.Core;

/// <summary>
/// The highest term and the newest log of the other voters. A replica that may have forgotten votes and acknowledgements cannot
/// have promised anything beyond them.
/// </summary>
public readonly record struct VoteFloor(ulong Term, ulong LogTerm, ulong LogIndex)
{
    /// <summary>True if a log that ends with this entry has all entries that were committed.</summary>
    public bool IsReachedBy(ulong term, ulong index) => (term, index).CompareTo((LogTerm, LogIndex)) >= 0;
}
