using System.Globalization;

namespace Predastore.Shards.Disk;

/// <summary>What takes space, in the order in which it gives way as a file system fills up.</summary>
public enum SpaceUse
{
    /// <summary>Old Raft entries, which only save a replica a snapshot.</summary>
    RaftHistory,

    /// <summary>Rewind history that is not locked. Without room for it, it gives way to the writes that need its space.</summary>
    Rewind,

    /// <summary>Deleted data that waits for compaction. Without room for it, a disk is low on space.</summary>
    Garbage,

    /// <summary>New shards, and quarantined files. Without room for them, a disk is full.</summary>
    Shards,

    /// <summary>The metadata of new objects and buckets, including inline objects.</summary>
    Metadata,

    /// <summary>Segment compaction, new metadata copies and rewind restores.</summary>
    Maintenance,
}

/// <summary>What a file system lacks.</summary>
public enum SpaceShortage
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>Free bytes.</summary>
    Bytes,

    /// <summary>Free inodes, although it has free bytes.</summary>
    Inodes,
}

/// <summary>
/// Divides the free space of one file system. Freeing space takes space, so each <see cref="SpaceUse"/> stops at its own floor.
/// Invariant: no floor is higher than the one before it, and the lowest leaves the databases room to delete and compact. Pure.
/// </summary>
/// <param name="Space">From the disk of a node, it includes the configured reserve and the size of the metadata.</param>
public readonly record struct SpaceBudget(DiskSpace Space)
{
    private const long DefaultReserveBytesMax = 10L << 30;

    // A larger database is compacted piece by piece.
    private const long WorkBytesMax = 4L << 30;

    // Enough for the index to record a compaction.
    private const long LastBytesMax = 64L << 20;

    /// <summary>The configured reserve, or 5 % of the file system up to 10 GiB.</summary>
    public long ReserveBytes => Space.ReserveBytes ?? Math.Min(Space.TotalBytes / 20, DefaultReserveBytesMax);

    /// <summary>
    /// Kept free on top of the reserve. Deleting all objects writes their rows again as history, and so does a compaction.
    /// </summary>
    public long WorkBytes => Math.Min(2 * Space.MetadataBytes, WorkBytesMax);

    /// <summary>What compaction may take if deletions alone free nothing, so that it would wait at its floor for ever.</summary>
    public long LastResortRoom => LacksInodes(8) ? 0 : Math.Max(0, Space.FreeBytes - Math.Min(ReserveBytes / 10, LastBytesMax));

    /// <summary>Measures the file system of a path.</summary>
    /// <exception cref="IOException">The disk fails.</exception>
    public static SpaceBudget Of(IDisk disk, string path) => new(disk.Space(path));

    /// <summary>The bytes that this use must leave free.</summary>
    public long Floor(SpaceUse use) => use switch
    {
        SpaceUse.RaftHistory => Floor(SpaceUse.Rewind) + ReserveBytes,
        SpaceUse.Rewind => Floor(SpaceUse.Shards) + (Space.TotalBytes / 20 * 3),
        SpaceUse.Garbage => Floor(SpaceUse.Shards) + (Space.TotalBytes / 10),
        SpaceUse.Shards => WorkBytes + ReserveBytes,
        SpaceUse.Metadata => WorkBytes + (ReserveBytes / 2),
        _ => (WorkBytes / 2) + (ReserveBytes / 5 * 2),
    };

    /// <summary>The bytes that this use may still take; 0 if it has to stop.</summary>
    public long Room(SpaceUse use) => Allows(use) ? Space.FreeBytes - Floor(use) : 0;

    /// <summary>True if this use may take so many more bytes.</summary>
    public bool Allows(SpaceUse use, long bytes = 0) => Shortage(use, bytes) == SpaceShortage.None;

    /// <summary>True if a database may rewrite so many bytes. It may go below all floors, which exist for its sake.</summary>
    public bool AllowsCompaction(long bytes)
        => Space.FreeBytes - (ReserveBytes / 10) >= Math.Min(bytes, WorkBytesMax) && !LacksInodes(8);

    /// <summary>What is lacking for this use to take so many more bytes.</summary>
    public SpaceShortage Shortage(SpaceUse use, long bytes = 0)
    {
        if (Space.FreeBytes - bytes < Floor(use))
            return SpaceShortage.Bytes;
        int inodes = use switch { SpaceUse.Maintenance => 16, SpaceUse.Metadata => 32, _ => 64 };
        return LacksInodes(inodes) ? SpaceShortage.Inodes : SpaceShortage.None;
    }

    /// <summary>Why this use has to stop, and what to do. The text follows the name of a disk, and contains no path.</summary>
    public string Explain(SpaceUse use) => Shortage(use) == SpaceShortage.Inodes
        ? $"has run out of inodes ({Space.FreeInodes} left) although {Text(Space.FreeBytes)} is free: "
            + "delete other files from its file system"
        : $"has {Text(Space.FreeBytes)} of {Text(Space.TotalBytes)} free, and {Text(Floor(use))} is reserved for deleting and "
            + "compacting: delete objects or other files, add disks, or lower the disk reserve";

    // Without a reserve inodes are ignored, which helps on a file system that miscounts them.
    private bool LacksInodes(int count) => Space.FreeInodes < count && ReserveBytes > 0;

    private static string Text(long bytes) => bytes < 1L << 30
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.#} MiB")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.#} GiB");
}
