namespace Predastore.Http.Admin;

/// <summary>What fills the working disks, and how much more fits.</summary>
/// <param name="UsableBytes">An estimate of the bytes of large objects that can be uploaded now.</param>
/// <param name="Complete">False if disks are offline, or if nodes did not measure their metadata and garbage.</param>
/// <param name="Bytes">The sum of all file systems.</param>
/// <param name="FileSystems">Each file system with data or metadata, listed once.</param>
public sealed record SpaceStatus(long UsableBytes, bool Complete, SpaceBytes Bytes, IReadOnlyList<FileSystemSpace> FileSystems);

/// <summary>The space of one file system.</summary>
/// <param name="Disks">The IDs of the data disks on it.</param>
/// <param name="Replicas">The nodes whose metadata directory is on it.</param>
/// <param name="Bytes">What fills it.</param>
public sealed record FileSystemSpace(IReadOnlyList<uint> Disks, IReadOnlyList<uint> Replicas, SpaceBytes Bytes);

/// <summary>Bytes on disk, including parity.</summary>
/// <param name="Total">The size, which the next seven fields add up to.</param>
/// <param name="Objects">Shards of object versions and of incomplete multipart uploads.</param>
/// <param name="History">Shards of the rewind history; an estimate.</param>
/// <param name="Garbage">Deleted data that waits for garbage collection or compaction.</param>
/// <param name="Metadata">Replicas, their copies and disk indexes, including objects of up to 4 KiB.</param>
/// <param name="Other">Files of other programs, and blocks that the file system keeps for itself or for root.</param>
/// <param name="Reserve">Kept free or preallocated.</param>
/// <param name="Free">Free beyond the reserve.</param>
/// <param name="GarbageBacklog">The part of the garbage that waits for garbage collection.</param>
/// <param name="MetadataCopies">The part of the metadata that is mirrors and copies on data disks.</param>
/// <param name="RaftHistory">The part of the metadata that is Raft log history.</param>
public sealed record SpaceBytes(
    long Total, long Objects, long History, long Garbage, long Metadata, long Other, long Reserve, long Free,
    long GarbageBacklog, long MetadataCopies, long RaftHistory);
