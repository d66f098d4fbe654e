using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <summary>
/// The newest start of each other replica, by its messages and by the record of the group. Either may be behind: followers send
/// each other no Raft messages between elections, and the record is renewed only once a minute. Not thread-safe.
/// </summary>
/// <param name="recorded">Reads the record from the state.</param>
/// <param name="isMember">Only members are remembered, which bounds the memory.</param>
internal sealed class KnownStarts(Func<ReplicaId, ReplicaStart> recorded, Func<ReplicaId, bool> isMember)
{
    private readonly Dictionary<ReplicaId, ReplicaStart> _heard = [];

    public ReplicaStart NewestOf(ReplicaId replica) => Newest(recorded(replica), _heard.GetValueOrDefault(replica));

    /// <summary>False if a message comes from an older copy of its sender's directory. Else its start is remembered.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="start">Its start, and what it holds now. The count is 0 if it does not say.</param>
    /// <param name="opened">As for <see cref="LogMark.Exposes"/>.</param>
    /// <param name="isOfElection">Other messages of a known start are too many to read the record for each.</param>
    public bool TryAdmit(ReplicaId from, ReplicaStart start, ulong opened, bool isOfElection)
    {
        if (start.Boots == 0)
            return true;
        ReplicaStart known = _heard.GetValueOrDefault(from);
        if (isOfElection || (known.Boots, known.Process) != (start.Boots, start.Process))
            known = NewestOf(from);
        if (known.Outcounts(start) || known.Mark.Exposes(start.Process, opened))
            return false;
        if (isMember(from))
            _heard[from] = Newest(start, known);
        return true;
    }

    private static ReplicaStart Newest(ReplicaStart preferred, ReplicaStart other)
        => (other.Boots > preferred.Boots ? other : preferred) with { Mark = other.Mark.Furthest(preferred.Mark) };
}
