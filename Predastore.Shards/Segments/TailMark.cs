using System.Buffers.Binary;

namespace Predastore.Shards.Segments;

/// <summary>The row of an index that says where shards may lie whose rows a power cut has taken.</summary>
/// <param name="Segment">The one segment with such shards.</param>
/// <param name="Offset">They lie between this offset and <see cref="WindowBytes"/> after it.</param>
/// <param name="CommitSequence">The index knows all commits up to this one. It may have deleted them since.</param>
internal readonly record struct TailMark(uint Segment, long Offset, ulong CommitSequence)
{
    /// <summary>Bytes that a store reads at most when it opens after a crash.</summary>
    public const long WindowBytes = 128L << 20;

    private const int ValueBytes = 20;

    public static ReadOnlySpan<byte> Key => [IndexRow.TailPrefix];

    /// <exception cref="InvalidDataException">The row has a wrong length.</exception>
    public static TailMark Decode(ReadOnlySpan<byte> value) => value.Length == ValueBytes
        ? new(BinaryPrimitives.ReadUInt32BigEndian(value), BinaryPrimitives.ReadInt64BigEndian(value[4..]),
            BinaryPrimitives.ReadUInt64BigEndian(value[12..]))
        : throw new InvalidDataException("the tail row of the index has a wrong length");

    /// <summary>A mark that covers an extent, those that follow it, and those before it that may still be written.</summary>
    public static TailMark Around(ExtentLocation extent)
        => new(extent.Segment, Math.Max(SegmentHeader.Bytes, extent.Offset - (WindowBytes / 4)), 0);

    public bool Covers(ExtentLocation extent)
        => extent.Segment == Segment && extent.Offset >= Offset && extent.Offset + extent.Footprint <= Offset + WindowBytes;

    public byte[] Value()
    {
        byte[] value = new byte[ValueBytes];
        BinaryPrimitives.WriteUInt32BigEndian(value, Segment);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(4), Offset);
        BinaryPrimitives.WriteUInt64BigEndian(value.AsSpan(12), CommitSequence);
        return value;
    }
}
