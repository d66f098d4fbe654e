using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// The bytes that compression saves of one version. One command can delete 1,000 objects of 10,000 parts each, so a multipart
/// object is sampled at even distances. The state machine stores the result: a change of the rule needs a feature level.
/// </summary>
internal static class CompressionSaving
{
    private const ulong SamplesMax = 16;

    public static long Of(MetadataReader rows, VersionRow version)
    {
        if (rows.Counters().SavedBytes == 0)
            return 0;
        return version.UploadId.IsEmpty ? OfData(rows, version.DataId) : OfParts(rows, version);
    }

    public static long OfData(MetadataReader rows, ByteString dataId) => dataId.IsEmpty ? 0 : rows.Data(dataId)?.SavedBytes ?? 0;

    private static long OfParts(MetadataReader rows, VersionRow version)
    {
        ulong step = 1 + (version.Parts <= SamplesMax ? 0 : version.Size / SamplesMax);
        byte[] prefix = KeySchema.PartOffsets(version.UploadId.Span);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        long saved = 0;
        for (PartRow? part = PartFrom(0), next; part is not null; part = next)
        {
            next = PartFrom(part.Offset + step);
            ulong bytes = (next?.Offset ?? version.Size) - part.Offset;
            saved += (long)((Int128)OfData(rows, part.DataId) * bytes / Math.Max(1, part.Size));
        }

        return saved;

        PartRow? PartFrom(ulong offset)
        {
            cursor.Seek(KeySchema.PartAt(version.UploadId.Span, offset, 0));
            if (!cursor.Valid || !cursor.Key.StartsWith(prefix))
                return null;

            // Salvaged metadata may have an outdated part row, which must not lead back to an earlier offset.
            PartRow? part = rows.Part(version.UploadId, BinaryPrimitives.ReadUInt32BigEndian(cursor.Key[^sizeof(uint)..]));
            return part?.Offset >= offset ? part : null;
        }
    }
}
