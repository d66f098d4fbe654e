using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Lets a bucket read a version of another bucket that has the same bucket keys.</summary>
internal static class SharedKeys
{
    public static void Add(MetadataWriter rows, VersionRow row, BucketRow target)
    {
        row.Inline?.Key?.BucketId = target.Id;
        foreach (DataRow data in rows.DataOf(row))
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
