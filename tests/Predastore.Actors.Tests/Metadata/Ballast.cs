using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>
/// Rows that no test names: more buckets, rules, streams, migrations, users, delete markers and open uploads than one command may
/// read.
/// </summary>
internal static class Ballast
{
    public const string Owner = "zz-owner", FullBucket = "zz-00000";

    private const string Peer = "zz";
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
        Counters counters = rows.Counters();
        counters.Origin = Math.Max(counters.Origin, 1);
        counters.Rewind ??= new RewindCounters { DefaultSetting = new(), Clock = new() };
        batch.Put(KeySchema.Counters, counters.ToByteArray());
        return rows.Index.Compute().Aggregate(batch, (all, row) => all.Put(row.Key, row.Value));
    }

    public static IOrderedKv Create()
    {
        KvBatch batch = new KvBatch().Put(KeySchema.Remote(Peer), new RemoteRow { Name = Peer }.ToByteArray())
            .Put(KeySchema.Target(Peer), new TargetRow { Name = Peer }.ToByteArray());
        for (ulong id = FirstId; id <= FirstId + WorkMeter.RowsMax; id++)
            Add(batch, id, $"zz-{id - FirstId:00000}");
        IOrderedKv database = new MemoryKvFactory().Open("/ballast", new OrderedKvOptions(WriteAheadLog: false));
        database.Write(batch, sync: false);
        using IKvView view = database.View();
        database.Write(
            new MetadataReader(view).Index.Compute().Aggregate(new KvBatch(), (index, row) => index.Put(row.Key, row.Value)),
            sync: false);
        return database;
    }

    private static void Add(KvBatch batch, ulong id, string name)
    {
        var position = new Position { Index = id };
        BucketLink[] links =
        [
            new() { Id = id, Remote = Peer, Target = name, Site = true },
            new() { Id = id + FirstId, Remote = Peer, Target = name },
        ];
        Put(KeySchema.Bucket(name), new BucketRow
        {
            Name = name,
            Id = id,
            Owner = Owner,
            Uid = position,
            Versioning = Versioning.Enabled,
            Links = { links },
            Notifications = new() { Rules = { new NotificationRule { Target = Peer } } },
        });
        batch.Put(KeySchema.BucketById(id), Encoding.UTF8.GetBytes(name));
        foreach (BucketLink link in links)
        {
            Put(KeySchema.Stream(link.Id), new ReplicationStreamRow
            {
                Id = link.Id,
                Bucket = name,
                BucketId = id,
                Owner = Owner,
                Remote = Peer,
                Target = name,
                Site = link.Site,
            });
        }

        Put(KeySchema.InboundStream(id, Peer, ""), new InboundStreamRow { Id = id, BucketId = id, KeyId = Peer });
        Put(KeySchema.Rewind(id), new RewindRow { BucketId = id, Name = name, Setting = new() { KeepSeconds = 3600 } });
        Put(KeySchema.Migration(id), new MigrationRow
        {
            Bucket = name,
            BucketId = id,
            Move = new() { Remote = Peer, Phase = MigrationPhase.Copying },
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
