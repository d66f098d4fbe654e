using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <content>From a version to its data rows.</content>
public partial class MetadataReader
{
    /// <summary>The data id of a version, or those of its parts with their numbers.</summary>
    internal IEnumerable<(ByteString Id, uint Part)> DataIdsOf(VersionRow row)
        => row.DataId.IsEmpty ? DataIdsOfUpload(row.PartsId) : [(row.DataId, 0)];

    /// <summary>True if some data is lost or given up, and no new version may refer to it.</summary>
    internal bool GuardsLostData
        => Counters().Loss is { LostRows: > 0 } or { GivenUpRows: > 0 } && Cluster()!.FeatureLevel >= Feature.LostSources;

    /// <summary>True if the data of a version, or of one of its parts, is lost. Ask <see cref="GuardsLostData"/> first.</summary>
    internal bool IsLost(VersionRow row) => DataIdsOf(row).Any(data => IsLost(data.Id));

    internal bool IsLost(ByteString dataId) => !dataId.IsEmpty && Heal(dataId) is { IsLost: true };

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
