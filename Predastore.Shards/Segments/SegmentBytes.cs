namespace Predastore.Shards.Segments;

/// <summary>The space of all segments of a store, by its own count.</summary>
/// <param name="Taken">Allocated, and not punched out.</param>
/// <param name="Unwritten">The part of it that waits for its bytes.</param>
/// <param name="Holes">Punched out.</param>
internal readonly record struct SegmentBytes(long Taken, long Unwritten, long Holes);
