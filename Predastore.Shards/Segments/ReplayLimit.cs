namespace Predastore.Shards.Segments;

/// <summary>
/// The largest shard whose index row need not be synced. Every program that may open the store must be able to replay it, so the
/// limit depends on the feature level.
/// </summary>
internal readonly record struct ReplayLimit(long Bytes, int Extents)
{
    /// <summary>Feature level 3: 1 MiB with the headers and tags of its fragments.</summary>
    public const int SmallBytes = (1 << 20) + (16 << 10);

    /// <summary>Feature level 4. The cost of the checksum grows with the shard, and that of the saved sync does not.</summary>
    public const int LargeBytes = 16 * SmallBytes;

    public static ReplayLimit Of(SegmentStoreOptions options)
    {
        if (!options.MayReplayTail())
            return default;
        return options.MayReplayLargeShards() ? new(LargeBytes, int.MaxValue) : new(SmallBytes, 1);
    }
}
