using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Foreign ids, remotes and moves.</content>
public partial class MetadataReader
{
    /// <summary>Where the version with a foreign id is. Only buckets that have imported look.</summary>
    public Position? ForeignPosition(BucketRow bucket, string key, string id)
        => bucket.HasAliases && View.Get(KeySchema.ForeignId(bucket.Id, key, id)) is { } pointer
            ? KeySchema.ReadPosition(pointer)
            : null;

    /// <summary>Another store.</summary>
    public RemoteRow? Remote(string name) => Row(KeySchema.Remote(name), RemoteRow.Parser);

    /// <summary>All other stores, by name.</summary>
    public List<RemoteRow> Remotes() => Rows([KeySchema.RemoteTable], RemoteRow.Parser);

    /// <summary>The last move of a bucket.</summary>
    public MigrationRow? Move(ulong bucketId) => Row(KeySchema.Move(bucketId), MigrationRow.Parser);

    /// <summary>The moves of all buckets.</summary>
    public List<MigrationRow> Moves() => Rows([KeySchema.MoveTable], MigrationRow.Parser);

    /// <summary>The newest version of a key that came from the source of a migration.</summary>
    internal VersionRow? NewestImported(ulong bucketId, string key)
    {
        byte[] top = KeySchema.VersionAt(bucketId, key, new Position { Index = long.MaxValue, Place = uint.MaxValue });
        return Page(KeySchema.VersionsOf(bucketId, key), top, 1) is [var (_, value)] ? VersionRow.Parser.ParseFrom(value) : null;
    }

    /// <summary>True if the running pass of a verification has counted the key in this stage.</summary>
    internal bool IsVerified(MigrationRow move, string key, VerifyStage stage)
        => Row(KeySchema.Verified(move.BucketId, key, stage), Verification.Parser)?.Pass == move.Verification.Pass;

    /// <summary>The first settled range that ends at a bound or behind it.</summary>
    internal KeyRange? SettledFrom(ulong bucketId, ReadOnlySpan<byte> bound)
    {
        byte[] prefix = KeySchema.OfBucket(KeySchema.SettledTable, bucketId);
        return Page(prefix, KeySchema.Settled(bucketId, bound), 1) is [var (key, from)]
            ? KeyRange.Of(from, key[prefix.Length..])
            : null;
    }

    /// <summary>The first rows under a prefix, from a key on.</summary>
    internal List<(byte[] Key, byte[] Value)> Page(byte[] prefix, ReadOnlySpan<byte> from, int limit)
    {
        List<(byte[], byte[])> rows = [];
        using IKvCursor cursor = View.CursorBefore(KeySchema.After(prefix));
        cursor.Seek(from.SequenceCompareTo(prefix) > 0 ? from : prefix);
        while (cursor.Valid && cursor.Key.StartsWith(prefix))
        {
            rows.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
            if (rows.Count >= limit)
                break;
            cursor.Next();
        }

        return rows;
    }
}
