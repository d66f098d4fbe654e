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
        "migrations", "replication", "sites", "the rewind history",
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
        ReconcileBucketNames(database);
        Filter(database, KeySchema.OpenUploadTable,
            (rows, key, _) => rows.Upload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(key))) is not null);
        Filter(database, KeySchema.PartTable, (rows, key, value) =>
        {
            if (PartRow.Parser.ParseFrom(value).DataId is not { IsEmpty: false } id || rows.Data(id) is not null)
                return true;
            broken.Add(ByteString.CopyFrom(key.AsSpan()[1..^sizeof(uint)]));
            return false;
        });
        Filter(database, KeySchema.VersionTable, (rows, key, value) => Keeps(rows, key, VersionRow.Parser.ParseFrom(value)));
        if (count > NamedMax)
            lost.Add($"{count - NamedMax} more versions are lost.");
        lost.AddRange(new SalvagedHistory(database).Reconcile(IsWhole));
        RebuildIndex(database);
        return lost;

        bool IsWhole(MetadataReader rows, VersionRow row) => rows.Bucket(row.BucketId) is not null && row.DataCase switch
        {
            VersionRow.DataOneofCase.DataId => rows.Data(row.DataId) is not null,
            VersionRow.DataOneofCase.UploadId => rows.Upload(row.UploadId) is not null && !broken.Contains(row.UploadId),
            _ => true,
        };

        bool Keeps(MetadataReader rows, byte[] key, VersionRow row)
        {
            bool isWhole = IsWhole(rows, row);
            if (!isWhole && ++count <= NamedMax)
                lost.Add($"A version of {rows.Bucket(row.BucketId)?.Name ?? "(a lost bucket)"}/{row.Key} is lost.");
            if (!isWhole || !row.IsNull)
                return isWhole;
            (byte[] pointer, byte[] position) = VersionRows.PointerTo(row)!.Value;
            byte[]? pointed = database.Get(pointer);
            if (!key.AsSpan().EndsWith(KeySchema.SoleSuffix))
            {
                if (pointed is null)
                    Put(pointer, position);
                return true;
            }

            // Deleted rows may be back, so that a sole version has company. It then moves to its position.
            if (rows.Page(KeySchema.VersionsOf(row.BucketId, row.Key), [], 2).Count == 1)
            {
                if (pointed is not null)
                    database.Write(new KvBatch().Delete(pointer), sync: false);
                return true;
            }

            if (database.Get(KeySchema.VersionAt(row)) is null)
                Put(KeySchema.VersionAt(row), row.ToByteArray());
            if (pointed is null || pointed.AsSpan().SequenceCompareTo(position) < 0)
                Put(pointer, position);
            return false;
        }

        void Put(byte[] key, byte[] value) => database.Write(new KvBatch().Put(key, value), sync: false);
    }

    /// <summary>Visits all rows of a table, and deletes those that are not kept.</summary>
    public static void Filter(IOrderedKv database, byte table, Func<MetadataReader, byte[], byte[], bool> keeps)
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

    private static void RebuildIndex(IOrderedKv database)
    {
        Filter(database, KeySchema.IndexTable, (_, _, _) => false);
        using IKvView view = database.View();
        var rows = new MetadataReader(view);
        if (rows.Cluster()?.FeatureLevel is not >= Feature.RowIndex)
            return;
        foreach ((byte[] key, byte[] value) in rows.Index.Compute())
            database.Write(new KvBatch().Put(key, value), sync: false);

        // This ends the task that may have been building it.
        if (rows.Counters() is { UnindexedFrom.IsEmpty: false } counters)
        {
            counters.UnindexedFrom = ByteString.Empty;
            database.Write(new KvBatch().Put(KeySchema.Counters, counters.ToByteArray()), sync: false);
        }
    }

    // Deleting and undeleting a bucket moves its row to another name, so outdated rows may have its id too.
    private static void ReconcileBucketNames(IOrderedKv database)
    {
        using IKvView view = database.View();
        HashSet<ulong> ids = [];
        var batch = new KvBatch();
        foreach (BucketRow bucket in new MetadataReader(view).StoredBuckets().OrderByDescending(row => row.Generation))
        {
            if (ids.Add(bucket.Id))
                batch.Put(KeySchema.BucketById(bucket.Id), Encoding.UTF8.GetBytes(bucket.Name));
            else
                batch.Delete(KeySchema.Bucket(bucket.Name));
        }

        database.Write(batch, sync: false);
        Filter(database, KeySchema.BucketIdTable, (rows, key, _)
            => BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1)) is var id && rows.Bucket(id)?.Id == id);
    }
}
