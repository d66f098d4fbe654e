namespace Predastore.Shards.Disk;

/// <summary>Space of the file system that holds a path. The <see cref="SpaceBudget"/> says who may use it.</summary>
/// <param name="TotalBytes">Size of the file system.</param>
/// <param name="FreeBytes">Bytes an unprivileged writer can still use.</param>
public readonly record struct DiskSpace(long TotalBytes, long FreeBytes)
{
    /// <summary>Files that can still be created; null if the file system has no such limit.</summary>
    public long? FreeInodes { get; init; }

    /// <summary>Tells file systems of equal size apart; 0 if unknown.</summary>
    public long FileSystemId { get; init; }

    /// <summary>The configured reserve; null for the default.</summary>
    public long? ReserveBytes { get; init; }

    /// <summary>The size of the node's metadata on it that may have to be rewritten.</summary>
    public long MetadataBytes { get; init; }

    /// <summary>The data directories of the node on it, counted by their indexes; 0 if that is not known.</summary>
    public int DataDirectories { get; init; }
}
