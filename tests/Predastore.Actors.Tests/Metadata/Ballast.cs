using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>
/// Rows that no test names: more buckets, streams, migrations, users, delete markers and open uploads than one command may read.
/// </summary>
internal static class Ballast
{
    public const string Owner = "zz-owner", FullBucket = "zz-00000";

    private const ulong FirstId = 1ul << 50;

    /// <summary>The rows of a store, as they are to be put beside the ballast.</summary>
    public static KvBatch RowsOf(MetadataStore store, uint level)
    {
        using IKvView view = store.View();
        using IKvCursor cursor = view.Cursor();
        var (batch, rows) = (new KvBatch(), new MetadataReader(view));
        for (cursor.Seek([]); cursor.Valid; cursor.Next())
            batch.Put(cursor.Key.ToArray(), cursor.Value.ToArray());
        if (rows.Cluster() is { } cluster)
            batch.Put(KeySchema.Cluster, new ClusterRow(cluster) { FeatureLevel = level }.ToByteArray());
        if (rows.Counters() is { Origin: 0 } counters)
            batch.Put(KeySchema.Counters, new Counters(counters) { Origin = 1 }.ToByteArray());
        return rows.ByName.Entries().Aggregate(batch, (all, row) => all.Put(row.Key, row.Value));
    }

    public static IOrderedKv Create()
    {
        var batch = new KvBatch();
        for (ulong id = FirstId; id <= FirstId + WorkMeter.RowsMax; id++)
            Add(batch, id, $"zz-{id - FirstId:00000}");
        IOrderedKv database = new MemoryKvFactory().Open("/ballast", new OrderedKvOptions(WriteAheadLog: false));
        database.Write(batch, sync: false);
        using IKvView view = database.View();
        database.Write(
            new MetadataReader(view).ByName.Entries().Aggregate(new KvBatch(), (index, row) => index.Put(row.Key, row.Value)),
            sync: false);
        return database;
    }

    private static void Add(KvBatch batch, ulong id, string name)
    {
        var position = new Position { Index = id };
        var link = new BucketLink { Id = id, Remote = "zz", Target = name, Site = true };
        Put(KeySchema.Bucket(name), new BucketRow
        {
            Name = name,
            Id = id,
            Owner = Owner,
            Uid = position,
            Versioning = Versioning.Enabled,
            Links = { link },
        });
        batch.Put(KeySchema.BucketById(id), Encoding.UTF8.GetBytes(name));
        Put(KeySchema.Stream(id), new ReplicationStreamRow
        {
            Id = id,
            Bucket = name,
            BucketId = id,
            Owner = Owner,
            Remote = link.Remote,
            Target = name,
            Site = true,
        });
        Put(KeySchema.InboundStream(id, "zz", ""), new InboundStreamRow { Id = id, BucketId = id, KeyId = "zz" });
        Put(KeySchema.Migration(id), new MigrationRow
        {
            Bucket = name,
            BucketId = id,
            Move = new() { Remote = "zz", Phase = MigrationPhase.Done },
        });

        var user = new IdentityRow { Kind = IdentityType.IdentityUser, Id = name, Account = Owner, Name = name, Folded = name };
        Put(KeySchema.Identity(user.Kind, name), user);
        batch.Put(KeySchema.IdentityByName(Owner, user.Kind, name), Encoding.UTF8.GetBytes(name));

        var marker = new VersionRow { BucketId = FirstId, Key = $"gone/{name}", Position = position, DeleteMarker = true };
        Put(KeySchema.VersionAt(marker), marker);
        var upload = new UploadRow { BucketId = FirstId, Key = marker.Key, UploadId = Bench.Bytes(name) };
        Put(KeySchema.Upload(upload.UploadId.Span), upload);
        batch.Put(KeySchema.OpenUpload(FirstId, upload.Key, upload.UploadId.Span), KeySchema.BytesOf(Bench.Start));

        void Put(byte[] key, IMessage row) => batch.Put(key, row.ToByteArray());
    }
}
