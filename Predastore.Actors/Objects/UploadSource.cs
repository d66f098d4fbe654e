using Predastore.Shards.Compression;

namespace Predastore.Actors.Objects;

/// <summary>What all attempts of one upload know about its body.</summary>
/// <param name="sizeHint">The announced length of the body, or -1.</param>
internal sealed class UploadSource(long sizeHint)
{
    public long SizeHint { get; } = sizeHint;

    /// <summary>Decides between copies and erasure coding. It exceeds the hint if the body is already compressed.</summary>
    public long LogicalSize { get; init; } = sizeHint;

    /// <summary>The compression stage, if there is one.</summary>
    public CompressingStream? Blocks { get; set; }

    /// <summary>The size that the disks need room for, or -1.</summary>
    public long StoredSizeHint => Blocks?.Estimate(SizeHint) ?? SizeHint;
}
