using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>Numbers of a store.</summary>
/// <param name="Space">How full the disk is.</param>
/// <param name="Disk">The same in bytes.</param>
/// <param name="Segments">Files.</param>
/// <param name="FencedSegments">Files whose sync failed or whose header is damaged.</param>
/// <param name="LiveBytes">Footprint of committed extents.</param>
/// <param name="DeadBytes">Handed out, not live, and not free again: aborted, deleted, or being written.</param>
/// <param name="Shards">Committed shards, every attempt.</param>
/// <param name="Reservations">Shards being written.</param>
/// <param name="Failure">Why the store takes no writes, or null.</param>
public sealed record StoreStats(
    SpaceState Space, DiskSpace Disk, int Segments, int FencedSegments, long LiveBytes, long DeadBytes, long Shards,
    int Reservations, string? Failure)
{
    /// <summary>The part of <see cref="DeadBytes"/> that is punched out, and that the file system has kept.</summary>
    public long KeptHoleBytes { get; init; }

    /// <summary>The dead bytes that hole punching and compaction will free without further deletions.</summary>
    public long ReclaimableBytes { get; init; }

    /// <summary>The room that the smallest and the largest of the lately refused shards need, or zeros.</summary>
    public (long Smallest, long Largest) RefusedBytes { get; init; }
}
