using Predastore.Shards.Protocol;

namespace Predastore.Shards.Segments;

/// <summary>What a <see cref="SegmentStore.CompactStep"/> did.</summary>
/// <param name="CopiedBytes">Footprint of the extents moved.</param>
/// <param name="More">True if another step would find work at once; not while the verifier cannot tell.</param>
/// <param name="NoRoom">True if the live extents of no segment fit on the disk, or it filled up in the middle.</param>
/// <param name="Damaged">
/// Shards that cannot be read, or of a fenced segment and not verified: they stay where they are, to be healed.
/// </param>
public sealed record CompactionStep(long CopiedBytes, bool More, bool NoRoom, IReadOnlyList<ShardRow> Damaged);
