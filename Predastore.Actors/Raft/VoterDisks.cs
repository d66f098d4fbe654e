using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <summary>
/// What the other voters have recently said about their disks. One full disk must not stop the uploads of a cluster. Invariant:
/// the metadata grows only while a majority has room, so that a majority can always still delete. Pure.
/// </summary>
internal sealed class VoterDisks
{
    private readonly Dictionary<ReplicaId, (DiskCondition Disk, TimeSpan At)> _heard = [];

    public void Take(ReplicaId from, DiskCondition disk, TimeSpan now) => _heard[from] = (disk, now);

    /// <summary>True if a leader may accept a command that adds metadata. Without room, it is about to hand over.</summary>
    public bool AllowGrowth(bool leaderHasRoom, Membership members, TimeSpan now)
    {
        int good = 0, full = 0;
        foreach (ReplicaId voter in members.Voters)
        {
            DiskCondition disk = Of(voter, now);
            good += disk == DiskCondition.Good ? 1 : 0;
            full += disk == DiskCondition.Full ? 1 : 0;
        }

        // A silent voter is no substitute for a full one: it may have stopped for lack of space.
        return leaderHasRoom ? full == 0 || good + 1 >= members.Quorum : good >= members.Quorum;
    }

    private DiskCondition Of(ReplicaId voter, TimeSpan now)
        => _heard.TryGetValue(voter, out var last) && now - last.At < Reach.Window ? last.Disk : DiskCondition.Unknown;
}
