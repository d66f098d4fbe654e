namespace Predastore.Shards.Segments;

/// <summary>What <see cref="SegmentStore.Open"/> found.</summary>
/// <param name="Shards">Rows of the index.</param>
/// <param name="BrokenShards">Rows whose segment is missing or too short; they are not readable.</param>
/// <param name="SegmentsRemoved">Files without a live extent, deleted.</param>
/// <param name="SegmentsFenced">Files with a damaged header, to be copied out.</param>
/// <param name="TailInDoubt">True if the disk failed during the replay, so that the newest shards may be missing.</param>
/// <param name="RecoveredShards">Complete shards that the index lacked, and has now.</param>
public sealed record OpenReport(
    long Shards, long BrokenShards, int SegmentsRemoved, int SegmentsFenced, bool TailInDoubt = false, int RecoveredShards = 0);
