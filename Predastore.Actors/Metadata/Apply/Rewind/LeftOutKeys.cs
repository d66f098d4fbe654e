using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Stores the keys that restores left out, in one row for each step. They outlive their <see cref="RestoreRow"/> only until later
/// restores have swept them, which is faster than those can add rows.
/// </summary>
internal static class LeftOutKeys
{
    private const int SweptRowsMax = 1000;

    public static void Store(MetadataWriter rows, ulong restoreId, ulong index, List<RestoreKey> keys)
    {
        if (keys.Count > 0)
            rows.Put(KeySchema.Numbered(KeySchema.LeftOutTable, restoreId, index), new LeftOutRow { Keys = { keys } });
        if (keys.Count > 0 || index == restoreId)
            Orphans(rows).ForEach(key => rows.Delete(key));
    }

    public static void List(MetadataReader rows, ListLeftOut query, RewindPage page, int limit)
    {
        byte[] prefix = KeySchema.OfBucket(KeySchema.LeftOutTable, query.RestoreId);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek([.. prefix, .. query.After.Span]); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (page.Keys.Count >= limit)
            {
                page.Next = ByteString.CopyFrom(cursor.Key[prefix.Length..]);
                return;
            }

            page.Keys.Add(LeftOutRow.Parser.ParseFrom(cursor.Value).Keys);
        }
    }

    private static List<byte[]> Orphans(MetadataReader rows)
    {
        List<byte[]> found = [];
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After([KeySchema.LeftOutTable]));
        cursor.Seek([KeySchema.LeftOutTable]);
        while (found.Count < SweptRowsMax && cursor.Valid && cursor.Key[0] == KeySchema.LeftOutTable)
        {
            ulong id = BinaryPrimitives.ReadUInt64BigEndian(cursor.Key[1..]);
            if (rows.View.Get(KeySchema.Restore(id)) is null)
            {
                found.Add(cursor.Key.ToArray());
                cursor.Next();
            }
            else
            {
                cursor.Seek(KeySchema.OfBucket(KeySchema.LeftOutTable, id + 1));
            }
        }

        return found;
    }
}
