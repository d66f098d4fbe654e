using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Finds buckets, replication streams and running migrations, so that a request does not read those of the whole store.
/// Invariant: from <see cref="Feature.NameIndex"/> on, the index has exactly the entries of the stored rows. Below that level it
/// is empty, and each method reads the whole table.
/// </summary>
internal readonly struct NameIndex(MetadataReader rows)
{
    private enum Kind : byte
    {
        BucketByOwner = 1,
        BucketByTarget = 2,
        BucketWithEvents = 3,
        StreamByBucket = 4,
        StreamByTarget = 5,
        StreamByRemote = 6,
        RunningMigration = 7,
    }

    public bool Exists => rows.Cluster()?.FeatureLevel >= Feature.NameIndex;

    /// <summary>The keys of the entries of a bucket. A bucket that clients cannot name has none.</summary>
    public static IEnumerable<byte[]> KeysOf(BucketRow? bucket)
    {
        if (bucket is not { Dropped: false })
            yield break;
        byte[] name = Encoding.UTF8.GetBytes(bucket.Name);
        yield return KeyOf(Kind.BucketByOwner, bucket.Owner, name);
        foreach (string target in TargetsOf(bucket).Distinct())
            yield return KeyOf(Kind.BucketByTarget, target, name);
        if (bucket.Notifications is { Rules.Count: > 0 })
            yield return KeyOf(Kind.BucketWithEvents, "", name);
    }

    /// <summary>The keys of the entries of a stream, which never change.</summary>
    public static IEnumerable<byte[]> KeysOf(ReplicationStreamRow stream)
    {
        yield return KeyOf(Kind.StreamByBucket, stream.Bucket, KeySchema.BytesOf(stream.Id));
        yield return KeyOf(Kind.StreamByRemote, stream.Remote, KeySchema.BytesOf(stream.Id));
        if (!stream.Site)
            yield return KeyOf(Kind.StreamByTarget, stream.Target, KeySchema.BytesOf(stream.Id));
    }

    /// <summary>The key of the entry that a migration has while it needs its source.</summary>
    public static byte[] KeyOfMigration(ulong bucketId) => KeyOf(Kind.RunningMigration, "", KeySchema.BytesOf(bucketId));

    public static bool IsRunning(MigrationRow migration) => migration.Move.Phase < MigrationPhase.Sweeping;

    /// <summary>The entries that the stored rows need. The value of an entry is the key of its row.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Entries() => rows.Walk([KeySchema.BucketTable])
        .SelectMany(row => KeysOf(BucketRow.Parser.ParseFrom(row.Value)), (row, key) => (key, row.Key))
        .Concat(rows.Walk([KeySchema.StreamTable])
            .SelectMany(row => KeysOf(ReplicationStreamRow.Parser.ParseFrom(row.Value)), (row, key) => (key, row.Key)))
        .Concat(AllMigrations().Where(IsRunning).Select(row => row.BucketId)
            .Select(id => (KeyOfMigration(id), KeySchema.Migration(id))));

    /// <summary>The stored rows of an owner's buckets whose names have a prefix, from a name on. The index must exist.</summary>
    public IEnumerable<byte[]> BucketsOf(string owner, byte[] prefix, byte[] from)
        => Rows(KeyOf(Kind.BucketByOwner, owner, prefix), KeyOf(Kind.BucketByOwner, owner, from));

    /// <summary>The buckets that replicate to a target bucket of this name at any remote, or did.</summary>
    public IEnumerable<BucketRow> BucketsTo(string target)
        => Buckets(KeyOf(Kind.BucketByTarget, target, [])).Where(bucket => TargetsOf(bucket).Contains(target));

    public IEnumerable<BucketRow> BucketsWithEvents()
        => Buckets(KeyOf(Kind.BucketWithEvents, "", [])).Where(bucket => bucket.Notifications is not null);

    /// <summary>The streams of all buckets that have or had this name, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsOf(string bucket)
        => Streams(KeyOf(Kind.StreamByBucket, bucket, [])).Where(stream => stream.Bucket == bucket);

    /// <summary>The streams of replication rules to a target bucket of this name at any remote, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsTo(string target)
        => Streams(KeyOf(Kind.StreamByTarget, target, [])).Where(stream => !stream.Site && stream.Target == target);

    /// <summary>All streams except those to the other site.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsOfRules()
        => Streams([KeySchema.NameIndexTable, (byte)Kind.StreamByTarget]).Where(stream => !stream.Site);

    /// <summary>The streams to a remote, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsAt(string remote)
        => Streams(KeyOf(Kind.StreamByRemote, remote, [])).Where(stream => stream.Remote == remote);

    /// <summary>The migrations that still need their source, by the ID of the bucket.</summary>
    public IEnumerable<MigrationRow> RunningMigrations() => Exists
        ? Rows(KeyOf(Kind.RunningMigration, "", [])).Select(row => MigrationRow.Parser.ParseFrom(row))
        : AllMigrations().Where(IsRunning);

    private static IEnumerable<string> TargetsOf(BucketRow bucket)
        => bucket.Links.Concat(bucket.FormerLinks).Where(link => !link.Site).Select(link => link.Target);

    private static byte[] KeyOf(Kind kind, string name, byte[] row)
        => [KeySchema.NameIndexTable, (byte)kind, .. Encoding.UTF8.GetBytes(name), 0, .. row];

    private IEnumerable<MigrationRow> AllMigrations()
        => rows.Walk([KeySchema.MigrationTable]).Select(row => MigrationRow.Parser.ParseFrom(row.Value));

    private IEnumerable<BucketRow> Buckets(byte[] prefix)
        => Exists ? Rows(prefix).Select(row => BucketRow.Parser.ParseFrom(row)) : rows.NamedBuckets();

    private IEnumerable<ReplicationStreamRow> Streams(byte[] prefix)
        => Exists ? Rows(prefix).Select(row => ReplicationStreamRow.Parser.ParseFrom(row)) : rows.Streams();

    private IEnumerable<byte[]> Rows(byte[] prefix, byte[]? from = null)
    {
        MetadataReader reader = rows;
        return reader.Walk(prefix, from).Select(entry => reader.View.Get(entry.Value)).OfType<byte[]>();
    }
}
