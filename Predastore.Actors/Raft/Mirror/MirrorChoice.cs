using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>Decides at a start which copies of a replica are current. Pure.</summary>
internal static class MirrorChoice
{
    /// <summary>The newest stamp, which names the current copies; null if the replica has no stamp yet.</summary>
    /// <param name="places">The replica's own folder first.</param>
    /// <param name="own">The incarnation that the own folder has, if it has one. A restore gives it a new one.</param>
    /// <param name="declaredLost">How many places the operator has declared lost.</param>
    /// <exception cref="IdentityException">Nobody can tell which copy is the newest.</exception>
    public static MirrorStamp? Newest(IReadOnlyList<(string Folder, MirrorStamp? Stamp)> places, ulong? own, int declaredLost)
    {
        ulong? replica = own ?? places[0].Stamp?.Replica ?? places.Select(place => place.Stamp).OfType<MirrorStamp>()
            .GroupBy(stamp => stamp.Replica).MaxBy(same => same.Count())?.Key;
        (string Folder, MirrorStamp Stamp)[] found = [.. places.Where(place => place.Stamp is { } has && has.Replica == replica)
            .Select(place => (place.Folder, Stamp: place.Stamp!))
            .OrderByDescending(place => (place.Stamp.Epoch, place.Stamp.IsSettled))];
        if (found is not [var (folder, newest), ..])
            return null;

        if (Array.Find(found, place => !newest.Follows(place.Stamp)).Folder is { } other)
        {
            throw Refuse($"the metadata in {folder} and that in {other} have each been changed while the other was offline: "
                + "decide which to keep, and remove the disks of the other, or move its metadata directories aside");
        }

        string missing = string.Join(", ", places.Select(place => place.Folder).Except(found.Select(place => place.Folder)));
        if (!found.Any(place => newest.Members.Contains(place.Stamp.Self)))
        {
            throw Refuse($"no directory has a current copy of the metadata, and {missing} cannot be read: "
                + "mount the disks, or restore the metadata with 's3d recover'");
        }

        // The operator may have taken disks out of the cluster file.
        return found.Length + declaredLost >= Math.Min(newest.Needed, places.Count) ? newest : throw Refuse(
            $"too many disks are missing, and they may have newer metadata than {folder}: mount {missing}. "
            + "If they are lost, start with --new-disk ID for each disk, and --new-replica for the node's own directory");
    }

    private static IdentityException Refuse(string why) => new(IdentityFault.Damaged, why);
}
