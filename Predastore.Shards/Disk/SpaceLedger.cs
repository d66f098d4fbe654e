using System.Collections.Immutable;

namespace Predastore.Shards.Disk;

/// <summary>What a <see cref="SpaceClaim"/> is for.</summary>
public enum ClaimKind
{
    /// <summary>The index of a data disk.</summary>
    Index,

    /// <summary>The state of the metadata replica.</summary>
    State,

    /// <summary>A journal or a metadata copy. Its file system must also have room to write the state again.</summary>
    Copy,
}

/// <summary>Metadata of some size on a file system.</summary>
public sealed record SpaceClaim(ClaimKind Kind, DiskSpace FileSystem, long Bytes);

/// <summary>
/// Knows how much metadata a node has on each file system, so that all directories there get the same <see cref="SpaceBudget"/>.
/// The owners report their sizes, so measuring one disk never waits for another. Thread-safe.
/// </summary>
/// <param name="disk">The real disk.</param>
/// <param name="reserve">Null for the default.</param>
public sealed class SpaceLedger(IDisk disk, DiskReserve? reserve = null)
{
    private ImmutableDictionary<object, SpaceClaim> _claims = ImmutableDictionary<object, SpaceClaim>.Empty;

    /// <summary>Sets or replaces the claim of an owner.</summary>
    public void Set(object owner, SpaceClaim claim) => ImmutableInterlocked.Update(ref _claims, all => all.SetItem(owner, claim));

    /// <summary>Ends the claim of an owner, if it has one.</summary>
    public void Remove(object owner) => ImmutableInterlocked.TryRemove(ref _claims, owner, out _);

    /// <summary>As <see cref="IDisk.Space"/>, with the reserve and the size of the metadata.</summary>
    public DiskSpace Measure(string path)
    {
        DiskSpace space = disk.Space(path);
        (long state, long others, int indexes, bool holdsState) = (0, 0, 0, false);
        foreach ((_, SpaceClaim claim) in Volatile.Read(ref _claims))
        {
            // The size of a ZFS dataset changes all the time, so it only stands in for a missing id.
            bool isHere = claim.FileSystem.FileSystemId == space.FileSystemId
                && (space.FileSystemId != 0 || claim.FileSystem.TotalBytes == space.TotalBytes);
            holdsState |= isHere && claim.Kind != ClaimKind.Index;
            indexes += isHere && claim.Kind == ClaimKind.Index ? 1 : 0;
            if (claim.Kind == ClaimKind.State)
                state = Math.Max(state, claim.Bytes);
            else if (isHere)
                others += claim.Bytes;
        }

        // Journals and indexes keep no history of deleted rows, so they need half the room.
        return space with
        {
            ReserveBytes = reserve?.BytesOf(space.TotalBytes) ?? space.ReserveBytes,
            MetadataBytes = (holdsState ? state : 0) + (others / 2),
            DataDirectories = indexes,
        };
    }
}
