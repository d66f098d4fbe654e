namespace Predastore.Shards.Disk;

/// <summary>Space of the file system that holds a path. The <see cref="SpaceBudget"/> says who may use it.</summary>
/// <param name="TotalBytes">Size of the file system.</param>
/// <param name="FreeBytes">Bytes an unprivileged writer can still use.</param>
public readonly record struct DiskSpace(long TotalBytes, long FreeBytes)
{
    /// <summary>The most that a file system counts for, 1 PiB, so that the sum over any cluster fits into 64 bits.</summary>
    public const long BytesMax = 1L << 50;

    /// <summary>Unused bytes that are not free, because the file system keeps them for itself or for root.</summary>
    public long WithheldBytes { get; init; }

    /// <summary>What files and snapshots take.</summary>
    public long UsedBytes => TotalBytes - FreeBytes - WithheldBytes;

    /// <summary>True for btrfs, which keeps all blocks of an extent while a file uses any of them.</summary>
    public bool FreesWholeExtents { get; init; }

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

    /// <summary>
    /// Makes the figures of a file system usable. An elastic one reports 8 EiB, and one without a limit reports 0. Both count
    /// as <see cref="BytesMax"/>, and only a refused write shows that they are full.
    /// </summary>
    /// <param name="blockBytes">The unit of the other figures.</param>
    /// <param name="total">All blocks.</param>
    /// <param name="unused">The blocks that hold nothing.</param>
    /// <param name="free">The blocks that an unprivileged writer can use.</param>
    public static DiskSpace Reported(ulong blockBytes, ulong total, ulong unused, ulong free)
    {
        if (total == 0 || blockBytes == 0)
            return new(BytesMax, BytesMax);

        // Some file servers send a negative count once root has used its share.
        free = free > total && (long)free < 0 ? 0 : Math.Min(free, total);
        unused = Math.Clamp(unused, free, total);
        long totalBytes = Bytes(total), usedBytes = Bytes(total - unused);
        long freeBytes = Math.Min(Bytes(free), totalBytes < BytesMax ? totalBytes : BytesMax - Math.Min(usedBytes, BytesMax / 2));
        return new(totalBytes, freeBytes) { WithheldBytes = Math.Max(0, totalBytes - freeBytes - usedBytes) };

        long Bytes(ulong blocks) => (long)UInt128.Min((UInt128)blocks * blockBytes, BytesMax);
    }
}
