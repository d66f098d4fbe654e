using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>Finds the places of a mirror that have room for the metadata to grow.</summary>
internal static class MirrorSpace
{
    /// <summary>Measures the places that respond. A new member needs more room, so that no copy moves back and forth.</summary>
    public static MirrorPlace[] WithRoom(MirrorSet set)
    {
        long copyBytes = BudgetOf(set, set.Primary) is { } primary ? primary.Space.MetadataBytes + primary.WorkBytes : 0;
        return [.. set.Places.Where(place => BudgetOf(set, place) is { } budget
            && (set.Members.Contains(place) ? budget.Allows(SpaceUse.Metadata) : budget.Allows(SpaceUse.Shards, copyBytes)))];
    }

    private static SpaceBudget? BudgetOf(MirrorSet set, MirrorPlace place)
    {
        try
        {
            return place.Id == 0 || place.IsStuck ? null : SpaceBudget.Of(set.Disk, place.Folder);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
