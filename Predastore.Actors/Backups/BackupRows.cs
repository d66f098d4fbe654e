using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>The rows of a snapshot that a backup needs for the data of objects. One thread.</summary>
public sealed class BackupRows(SnapshotFile snapshot)
{
    internal ClusterRow Cluster() => snapshot.Values(KeySchema.Cluster, ClusterRow.Parser).FirstOrDefault()
        ?? throw new InvalidDataException("the snapshot has no cluster: it was taken before there was one");

    internal long StoredBytes()
        => (long)(snapshot.Values(KeySchema.Counters, Counters.Parser).FirstOrDefault()?.StoredBytes ?? 0);

    internal IEnumerable<T> Table<T>(byte table, MessageParser<T> parser)
        where T : IMessage<T> => snapshot.Values([table], parser);

    /// <summary>The ids of the master keys that the rows need.</summary>
    // Until its first change of the key, a cluster names its master key only in what that has wrapped.
    public IEnumerable<string> MasterKeys() => snapshot.Values([KeySchema.BucketTable], BucketRow.Parser)
        .SelectMany(bucket => bucket.Keys).Select(key => KeyWrap.TryKeyIdOf(key.Blob.Span, out ulong id) ? id : 0).Where(id => id != 0)
        .Concat(Cluster().MasterKeys.Where(key => key.State != MasterKeyState.MasterKeyRetired).Select(key => key.Id))
        .Select(MasterKey.NameOf);

    /// <summary>True if the rewind history has any version.</summary>
    public bool HasHistory() => snapshot.Values(KeySchema.Counters, Counters.Parser).FirstOrDefault()?.Rewind is { Rows: > 0 };

    /// <summary>The feature level that was in force.</summary>
    public uint FeatureLevel() => Cluster().FeatureLevel;

    /// <summary>The hosts and shared settings; null if the cluster has stored none.</summary>
    public DefinitionRow? Definition() => snapshot.Values(KeySchema.Definition, DefinitionRow.Parser).FirstOrDefault();

    /// <summary>The region of the cluster.</summary>
    public string Region() => Cluster().Region;

    /// <summary>All disks that the cluster had.</summary>
    public List<StorageRow> Storages() => [.. snapshot.Values([KeySchema.StorageTable], StorageRow.Parser)];

    /// <summary>How many versions have their bytes in the store that the cluster moves from. A backup has only their rows.</summary>
    public long CountRemote() => snapshot.Values([KeySchema.BucketTable], BucketRow.Parser).Any(bucket => bucket.Move is not null)
        ? snapshot.Values([KeySchema.VersionTable], VersionRow.Parser).LongCount(row => row.Remote is not null) : 0;

    /// <summary>The buckets that may have keys which only the source of their migration knows. A backup lacks those.</summary>
    public List<string> UnlistedBuckets() =>
    [
        .. Table(KeySchema.MigrationTable, MigrationRow.Parser)
            .Where(row => row is { Move.Phase: MigrationPhase.Copying, Scans: 0 }
                or { Move.Phase: MigrationPhase.CutOver, Reconciled: false })
            .Select(row => row.Bucket),
    ];

    /// <summary>All data that somebody can still read, in the order in which a backup holds it.</summary>
    public IEnumerable<BackupItem> Items()
    {
        Dictionary<ulong, BucketRow> buckets = snapshot.Values([KeySchema.BucketTable], BucketRow.Parser)
            .ToDictionary(bucket => bucket.Id, bucket => new BucketRow { Id = bucket.Id, Name = bucket.Name, Keys = { bucket.Keys } });
        HashSet<ByteString> givenUp =
            [.. Table(KeySchema.HealTable, HealRow.Parser).Where(heal => heal.GivenUp).Select(heal => heal.DataId)];
        foreach (DataRow row in snapshot.Values([KeySchema.DataTable], DataRow.Parser))
        {
            if (row.Keys.FirstOrDefault(key => buckets.ContainsKey(key.BucketId)) is not { } key)
                continue;
            row.KeepOnlyKeyOf(key.BucketId);
            yield return new BackupItem(row, buckets[key.BucketId]) { IsGivenUp = givenUp.Contains(row.DataId) };
        }
    }
}
