using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Lets a bucket read a version of another bucket that has the same bucket keys.</summary>
internal static class SharedKeys
{
    public static void Add(MetadataWriter rows, VersionRow row, BucketRow target)
    {
        row.Inline?.Key?.BucketId = target.Id;
        IEnumerable<ByteString> dataIds = row.UploadId.IsEmpty
            ? [row.DataId]
            : rows.Page(KeySchema.Parts(row.UploadId.Span), [], int.MaxValue)
                .Select(part => PartRow.Parser.ParseFrom(part.Value).DataId);
        foreach (DataRow data in dataIds.Where(id => !id.IsEmpty).Select(rows.Data).OfType<DataRow>())
        {
            if (data.Keys.Any(key => key.BucketId == target.Id))
                continue;
            // Each clone adds a key, so those of buckets that are gone are dropped here.
            List<WrappedKey> keys = [.. data.Keys.Where(key => rows.View.Get(KeySchema.BucketById(key.BucketId)) is not null)];
            IEnumerable<WrappedKey> copy =
                keys.Where(key => key.BucketId == row.BucketId).Select(key => new WrappedKey(key) { BucketId = target.Id });
            RowRules.Assign(data.Keys, keys.Concat(copy));
            rows.PutData(data);
        }
    }
}
