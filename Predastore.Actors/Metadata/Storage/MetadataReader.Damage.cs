using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <content>From a version to its data rows.</content>
public partial class MetadataReader
{
    /// <summary>The data id of a version, or those of its parts with their numbers.</summary>
    internal IEnumerable<(ByteString Id, uint Part)> DataIdsOf(VersionRow row)
        => row.DataId.IsEmpty ? DataIdsOfUpload(row.PartsId) : [(row.DataId, 0)];

    internal IEnumerable<(ByteString Id, uint Part)> DataIdsOfUpload(ByteString uploadId)
        => PartsWithData(uploadId).Select(part => (part.DataId, part.Number));

    /// <summary>The parts of an upload that have shards. It holds one at a time, because inline parts are large.</summary>
    internal IEnumerable<PartRow> PartsWithData(ByteString uploadId)
    {
        if (uploadId.IsEmpty)
            yield break;
        byte[] prefix = KeySchema.Parts(uploadId.Span);
        using IKvCursor cursor = View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (PartRow.Parser.ParseFrom(cursor.Value) is { DataId.IsEmpty: false } part)
                yield return part;
        }
    }
}
