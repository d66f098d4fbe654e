using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// The checksum of a completed multipart object from those of its parts, without reading a byte (S3 user guide, "Checking object
/// integrity"): COMPOSITE is the hash over the parts' raw digests, FULL_OBJECT joins the parts' CRCs.
/// </summary>
internal static class MultipartChecksum
{
    /// <summary>The object's checksum, or null if a part has none of that algorithm.</summary>
    /// <param name="upload">Names the algorithm, or none.</param>
    /// <param name="parts">All parts of the object, in order.</param>
    /// <param name="level">Feature level in force: from 2 on, parts of an upload without an algorithm may have any CRC.</param>
    public static Checksum? Of(UploadRow upload, IReadOnlyList<PartRow> parts, uint level)
    {
        ChecksumAlgorithm algorithm = upload.ChecksumAlgorithm;
        ChecksumType type = upload.ChecksumType;
        if (algorithm == ChecksumAlgorithm.ChecksumNone)
        {
            // The gate computes CRC64NVME for parts where the client asked for nothing; many SDKs send CRC32 unasked.
            algorithm = level >= Feature.AnyPartCrc && parts[0].Checksum is { } first ? first.Algorithm : ChecksumAlgorithm.ChecksumCrc64Nvme;
            type = ChecksumType.ChecksumFullObject;
        }

        int bytes = ChecksumHash.BytesOf(algorithm);
        foreach (PartRow part in parts)
            if (part.Checksum is null || part.Checksum.Algorithm != algorithm || part.Checksum.Value.Length != bytes || bytes == 0) return null;
        byte[]? value = type == ChecksumType.ChecksumComposite ? Composite(algorithm, parts) : FullObject(algorithm, parts);
        return value is null ? null : new Checksum { Algorithm = algorithm, Type = type, Value = ByteString.CopyFrom(value) };
    }

    /// <summary>True if the checksum is the one expected; only a composite one has to be said to be that.</summary>
    public static bool Meets(Checksum? checksum, Checksum expected) =>
        checksum is not null && checksum.Algorithm == expected.Algorithm && checksum.Value == expected.Value
        && (expected.Type == ChecksumType.ChecksumFullObject || checksum.Type == expected.Type);

    private static byte[]? FullObject(ChecksumAlgorithm algorithm, IReadOnlyList<PartRow> parts)
    {
        if (ChecksumHash.CrcOf(algorithm) is not { } kind) return null;
        ulong crc = 0;
        bool first = true;
        foreach (PartRow part in parts)
        {
            ulong next = Read(part.Checksum.Value.Span);
            crc = first ? next : Checksums.Combine(kind, crc, next, (long)part.Size);
            first = false;
        }

        byte[] value = new byte[Checksums.SizeBytes(kind)];
        Checksums.Write(kind, crc, value);
        return value;
    }

    private static byte[] Composite(ChecksumAlgorithm algorithm, IReadOnlyList<PartRow> parts)
    {
        using var hash = new ChecksumHash(algorithm);
        foreach (PartRow part in parts) hash.Append(part.Checksum.Value.Span);
        return hash.Finish();
    }

    private static ulong Read(ReadOnlySpan<byte> value) =>
        value.Length == 4 ? BinaryPrimitives.ReadUInt32BigEndian(value) : BinaryPrimitives.ReadUInt64BigEndian(value);
}
