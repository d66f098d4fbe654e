using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>Names what a damaged state has lost, and makes the rows of its buckets and objects consistent again.</summary>
internal static class LostRows
{
    private const int NamedMax = 1000;
    private const int BucketKeyBytes = 1 + sizeof(ulong);

    // By the upper four bits of the table.
    private static readonly string[] Topics =
    [
        "the cluster", "buckets", "objects and uploads", "object data", "sessions", "disks", "users and policies", "events",
        "migrations", "replication", "sites",
    ];

    /// <summary>One sentence about the rows of a bad block.</summary>
    public static string Describe(IKvView view, KeyGap gap)
    {
        int first = gap.After is [var low, ..] ? low >> 4 : 0, last = gap.Before is [var high, ..] ? high >> 4 : Topics.Length;
        return $"Records of {string.Join(", ", Topics.Take(last + 1).Skip(first))}{Name("after", gap.After)}"
            + $"{Name("before", gap.Before)} may be missing or outdated.";

        string Name(string side, byte[]? key) => key is [KeySchema.VersionTable or KeySchema.NullVersionTable, ..]
            ? $" {side} {new MetadataReader(view).Bucket(BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1)))?.Name}/"
                + KeySchema.KeyAt(key.AsSpan(BucketKeyBytes))
            : "";
    }

    /// <summary>
    /// Writes lost index rows again, and removes the rows that refer to lost ones, because a command that met one would stop the
    /// replica. Returns a sentence for each version that it has removed.
    /// </summary>
    public static List<string> Reconcile(IOrderedKv database)
    {
        List<string> lost = [];
        long count = 0;
        HashSet<ByteString> broken = [];
        Filter(database, KeySchema.BucketTable, (_, _, value) =>
        {
            BucketRow bucket = BucketRow.Parser.ParseFrom(value);
            Put(KeySchema.BucketById(bucket.Id), Encoding.UTF8.GetBytes(bucket.Name));
            return true;
        });
        Filter(database, KeySchema.BucketIdTable, (rows, _, name) => rows.View.Get([KeySchema.BucketTable, .. name]) is not null);
        Filter(database, KeySchema.OpenUploadTable,
            (rows, key, _) => rows.Upload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(key))) is not null);
        Filter(database, KeySchema.PartTable, (rows, key, value) =>
        {
            if (PartRow.Parser.ParseFrom(value).DataId is not { IsEmpty: false } id || rows.Data(id) is not null)
                return true;
            broken.Add(ByteString.CopyFrom(key.AsSpan()[1..^sizeof(uint)]));
            return false;
        });
        Filter(database, KeySchema.VersionTable, (rows, _, value) => Keeps(rows, VersionRow.Parser.ParseFrom(value)));
        return count > NamedMax ? [.. lost, $"{count - NamedMax} more versions are lost."] : lost;

        bool Keeps(MetadataReader rows, VersionRow row)
        {
            BucketRow? bucket = rows.Bucket(row.BucketId);
            bool isWhole = bucket is not null && row.DataCase switch
            {
                VersionRow.DataOneofCase.DataId => rows.Data(row.DataId) is not null,
                VersionRow.DataOneofCase.UploadId => rows.Upload(row.UploadId) is not null && !broken.Contains(row.UploadId),
                _ => true,
            };
            if (!isWhole && ++count <= NamedMax)
                lost.Add($"A version of {bucket?.Name ?? "(a lost bucket)"}/{row.Key} is lost.");
            byte[] pointer = KeySchema.NullVersion(row.BucketId, row.Key);
            if (isWhole && row.IsNull && database.Get(pointer) is null)
            {
                byte[] position = new byte[KeySchema.PositionBytes];
                KeySchema.WritePosition(position, row.Position);
                Put(pointer, position);
            }

            return isWhole;
        }

        void Put(byte[] key, byte[] value) => database.Write(new KvBatch().Put(key, value), sync: false);
    }

    private static void Filter(IOrderedKv database, byte table, Func<MetadataReader, byte[], byte[], bool> keeps)
    {
        using IKvView view = database.View();
        using IKvCursor cursor = view.Cursor();
        var rows = new MetadataReader(view);
        for (cursor.Seek([table]); cursor.Valid && cursor.Key[0] == table; cursor.Next())
        {
            if (!keeps(rows, cursor.Key.ToArray(), cursor.Value.ToArray()))
                database.Write(new KvBatch().Delete(cursor.Key), sync: false);
        }
    }
}
