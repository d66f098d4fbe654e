namespace Predastore.Actors.Rewind;

/// <summary>
/// Decides how many bytes of unlocked history a file system needs back. Only writes need room, so a deletion alone evicts
/// nothing. Space that is about to be reclaimed counts as free: otherwise every round would evict the same amount again. Pure.
/// </summary>
internal static class EvictionRules
{
    /// <summary>A byte of metadata can take this many bytes: in the journal, the state, the copies and the reserve.</summary>
    public const double MetadataExpansion = 8;

    private const long MarginBytesMax = 64 << 20;

    // A share of a file system.
    private const double Negligible = 0.001;

    /// <summary>For refused writes; null if there are none, or if they would not fit without the history.</summary>
    /// <param name="volume">The file system.</param>
    /// <param name="history">All unlocked history.</param>
    /// <param name="isMetadataRefused">True if a replica has just refused a command.</param>
    public static double? ForRefusedWrites(Volume volume, Footprint history, bool isMetadataRefused)
    {
        double?[] lacking =
        [
            volume.SmallestRefusedBytes - volume.ShardRoom,
            volume.LargestRefusedBytes - volume.ShardRoom,
            isMetadataRefused ? -volume.MetadataRoom : null,
        ];
        return lacking.Where(bytes => bytes > 0 && bytes <= Freeable(volume, history)).Max() - volume.PendingBytes;
    }

    /// <summary>The most that garbage collection and the eviction of a history can free.</summary>
    public static double Freeable(Volume volume, Footprint history)
        => volume.BytesOf(history with { MetadataBytes = MetadataExpansion * history.MetadataBytes }) + volume.PendingBytes;

    /// <summary>Keeps room for clients that are writing now, so that they need not wait for garbage collection.</summary>
    /// <param name="volume">The file system.</param>
    /// <param name="history">All unlocked history.</param>
    /// <param name="expected">What they will write before an eviction frees any space.</param>
    public static double ForExpectedWrites(Volume volume, Footprint history, Footprint expected)
    {
        double? room = expected.DataBytes > 0 && volume.ShardRoom is not null ? volume.ShardRoom : volume.MetadataRoom;
        double bytes = volume.BytesOf(expected);
        return bytes > 0 && room is not null && room + volume.PendingBytes >= 0
            ? Spare(volume, history, bytes + Margin(volume) - room.Value - volume.PendingBytes)
            : 0;
    }

    /// <summary>For a file system that had room, and that anything but the rows of the history has filled since.</summary>
    public static double ForFilledDisk(Volume volume, Footprint history)
    {
        double room = volume.Room + volume.PendingBytes;
        return room + (MetadataExpansion * volume.Replicas * history.MetadataBytes) < 0
            ? Spare(volume, history, (volume.ReservedBytes / 10.0) - room)
            : 0;
    }

    /// <summary>With three quarters of the reserve used up, the store itself lacks room to delete, compact or restore.</summary>
    public static double ForExhaustedReserve(Volume volume, Footprint history)
    {
        double free = volume.FreeBytes + volume.PendingBytes;
        return free < volume.ReservedBytes / 4.0 ? Spare(volume, history, (volume.ReservedBytes / 2.0) - free) : 0;
    }

    /// <summary>Is evicted on top of what a write lacks, so that the next small upload need not wait again.</summary>
    public static double Margin(Volume volume) => Math.Min(volume.ReservedBytes / 10.0, MarginBytesMax);

    // A tenth of the free space stays, and so does a tiny history that would not help.
    private static double Spare(Volume volume, Footprint history, double lacking)
    {
        double bytes = volume.BytesOf(history);
        return bytes < lacking && bytes <= Negligible * volume.TotalBytes
            ? 0
            : Math.Max(0, Math.Min(lacking, bytes - (volume.FreeBytes / 10.0)));
    }
}
