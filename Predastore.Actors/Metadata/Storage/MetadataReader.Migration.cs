namespace Predastore.Actors.Metadata.Storage;

/// <content>Remotes, migrations, and the version ids that other stores have issued.</content>
public partial class MetadataReader
{
    /// <summary>The position of the version with an id from another store. Only buckets with such ids pay a read.</summary>
    public Position? ForeignPosition(BucketRow bucket, string key, string id)
        => bucket.HasAliases && View.Get(KeySchema.ForeignId(bucket.Id, key, id)) is { } pointer
            ? KeySchema.ReadPosition(pointer)
            : null;

    /// <summary>A registered remote store.</summary>
    public RemoteRow? Remote(string name) => Row(KeySchema.Remote(name), RemoteRow.Parser);

    /// <summary>All remotes, by name.</summary>
    public List<RemoteRow> Remotes() => Rows([KeySchema.RemoteTable], RemoteRow.Parser);

    /// <summary>The last migration of a bucket.</summary>
    public MigrationRow? Migration(ulong bucketId) => Row(KeySchema.Migration(bucketId), MigrationRow.Parser);

    /// <summary>The newest version of a key that came from the source of a migration.</summary>
    internal VersionRow? NewestImported(ulong bucketId, string key)
    {
        byte[] top = KeySchema.VersionAt(bucketId, key, new Position { Index = long.MaxValue, Place = uint.MaxValue });
        return Page(KeySchema.VersionsOf(bucketId, key), top, 1) is [var (_, value)]
            && VersionRow.Parser.ParseFrom(value) is var row
            && KeySchema.VersionAt(row).AsSpan().SequenceCompareTo(top) >= 0 ? row : null;
    }

    /// <summary>What keeps a listed version from being imported again; null for nothing.</summary>
    internal ListedVersion? MigrationTombstone(ulong bucketId, ListedVersion listed)
        => Row(KeySchema.Tombstone(bucketId, listed.Key, listed.Id), ListedVersion.Parser);

    /// <summary>True if the running pass of a verification has counted the key in this stage.</summary>
    internal bool IsVerified(MigrationRow migration, string key, VerifyStage stage)
        => Row(KeySchema.Verified(migration.BucketId, key, stage), Verification.Parser)?.Pass == migration.Verification.Pass;

    /// <summary>The first reconciled range that ends at or after a bound.</summary>
    internal KeyRange? ReconciledFrom(ulong bucketId, ReadOnlySpan<byte> bound)
    {
        byte[] prefix = KeySchema.OfBucket(KeySchema.ReconciledTable, bucketId);
        return Page(prefix, KeySchema.Reconciled(bucketId, bound), 1) is [var (key, from)]
            ? KeyRange.Of(from, key[prefix.Length..])
            : null;
    }

    /// <summary>The first rows under a prefix, from a key on.</summary>
    internal List<(byte[] Key, byte[] Value)> Page(byte[] prefix, ReadOnlySpan<byte> from, int limit)
        => [.. Walk(prefix, from.ToArray()).Take(Math.Max(limit, 1))];
}
