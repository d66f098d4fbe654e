using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Referring to what another version refers to: no bytes move.</content>
internal sealed partial class CommandApplier
{
    /// <summary>Gives the row the source's data and adds the references; null, or the refusal with nothing written.</summary>
    private CommandResult? CopyFrom(CopySource source, BucketRow target, VersionRow row)
    {
        if (FindSource(source) is not { } from) return SourceGone();
        if (_rows.GuardsLostData && _rows.IsLost(from)) return SourceLost();
        if (from.InnerSeal is null != row.InnerSeal is null) return Refuse(ResultCode.ResultInvalidArgument, "inner seal");
        bool foreign = from.BucketId != target.Id;
        switch (from.DataCase)
        {
            case VersionRow.DataOneofCase.DataId:
                DataRow data = _rows.Data(from.DataId)!;
                if (AddKey(data, source.Keys, target.Id) is { } refused) return refused;
                Reference(data);
                row.DataId = from.DataId;
                break;
            case VersionRow.DataOneofCase.UploadId:
                if (foreign && AddPartKeys(from.UploadId, source, target.Id) is { } without) return without;
                AddReference(from);
                row.UploadId = from.UploadId;
                break;
            case VersionRow.DataOneofCase.Inline:
                if (foreign) return Refuse(ResultCode.ResultInvalidArgument, "inline data is sealed for its own bucket");
                row.Inline = from.Inline;
                _rows.Counters().Bytes += from.Inline.Size;
                break;
            default:
                break;
        }

        row.Size = from.Size;
        row.Parts = from.Parts;
        if (row.Etag.Length == 0) row.Etag = from.Etag;
        row.Checksum ??= from.Checksum;
        return null;
    }

    /// <summary>Gives a part an existing data row and adds the reference; null, or the refusal with nothing written.</summary>
    private CommandResult? ShareData(BucketRow bucket, PutPart put, PartRow part)
    {
        if (put is not { Data: null, Fill: null, Link: null, Shared.DataId.Length: HashBytes } || !part.InnerSalt.IsEmpty)
            return Refuse(ResultCode.ResultInvalidArgument, "this part cannot share data");
        if (_rows.Data(put.Shared.DataId) is not { } data) return SourceGone();
        if (_rows.GuardsLostData && _rows.IsLost(data.DataId)) return SourceLost();

        // The quota was checked with this size. It also refuses SSE-C and SSE-KMS data, which is longer than its plaintext.
        if (data.Size != part.Size) return Refuse(ResultCode.ResultInvalidArgument, "the part and its data differ in size");
        if (AddKey(data, [put.Shared], bucket.Id) is { } refused) return refused;
        if (Planted.Has(PlantedBug.SharedPartNotCounted)) data.References--;
        Reference(data);
        part.DataId = data.DataId;
        return null;
    }

    private VersionRow? FindSource(CopySource source)
    {
        if (source.Position is null) return null;
        var name = new VersionRow { BucketId = source.BucketId, Key = source.Key, Position = source.Position };
        VersionRow? row = source.Until == 0
            ? _rows.Version(source.BucketId, source.Key, source.Position)
            : _rows.Past(KeySchema.Past(new PastRow { Version = name, Until = source.Until }))
                is { Evicted: false, IsLogOnly: false } past ? past.Version : null;
        return row is { DeleteMarker: false, Remote: null } ? row : null;
    }

    private static CommandResult SourceGone() => Refuse(ResultCode.ResultConflict, "the source version is gone");

    private static CommandResult SourceLost() => Refuse(
        ResultCode.ResultInvalidRequest,
        "The data of the source object is lost. An administrator can repair it with 's3d admin damage restore'.");

    private static CommandResult NoKey() =>
        Refuse(ResultCode.ResultInvalidArgument, "a data key of the source is not wrapped for the target bucket");

    private static CommandResult Rewritten() => Refuse(ResultCode.ResultRewritten, "the source's data was written anew meanwhile");

    // Adds the wrapped key to the row in memory; the caller stores it. Null, or the refusal with nothing changed.
    private CommandResult? AddKey(DataRow data, IEnumerable<RewrappedKey> keys, ulong bucketId)
    {
        if (data.Keys.Any(k => k.BucketId == bucketId)) return null;
        if (keys.FirstOrDefault(k => k.DataId == data.DataId && k.Key?.BucketId == bucketId) is not { } key) return NoKey();
        if (!Opens(key, data)) return Rewritten();
        AppendKey(data, key.Key);
        return null;
    }

    private void AppendKey(DataRow data, WrappedKey key)
    {
        if (_context.HasFeature(Feature.StagedKeys)) DataKeys.DropSomeDead(_rows, data.Keys, _index);
        data.Keys.Add(key);
    }

    // The key was read from the row before the command: whoever wrote the data anew since gave it another one.
    private static bool Opens(RewrappedKey key, DataRow data) =>
        key.ObjectHash.IsEmpty || key.ObjectHash == data.ObjectHash || Planted.Has(PlantedBug.CopyWithOldKey);

    // All or nothing: looks at every part before it changes one.
    private CommandResult? AddPartKeys(ByteString uploadId, CopySource source, ulong bucketId)
    {
        var given = new Dictionary<ByteString, RewrappedKey>();
        foreach (RewrappedKey key in source.Keys)
            if (key.Key?.BucketId == bucketId) given[key.DataId] = key;
        var changed = new SortedDictionary<uint, DataRow>();
        var seen = new HashSet<ByteString>();
        byte[] prefix = KeySchema.Parts(uploadId.Span);
        using IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            PartRow part = PartRow.Parser.ParseFrom(cursor.Value);
            if (part.DataCase == PartRow.DataOneofCase.Inline) return NoKey();
            if (part.DataCase != PartRow.DataOneofCase.DataId || !seen.Add(part.DataId)) continue;
            DataRow data = _rows.Data(part.DataId)!;
            if (data.Keys.Any(k => k.BucketId == bucketId)) continue;
            if (!given.TryGetValue(part.DataId, out RewrappedKey? key)) return NoKey();
            if (!Opens(key, data)) return Rewritten();
            AppendKey(data, key.Key);
            changed[part.Number] = data;
        }

        foreach (DataRow data in changed.Values) _rows.PutData(data);
        return null;
    }
}
