using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage.Rewind;

/// <summary>
/// A bucket as it was after a log index. The current version of a key is the highest one among the live rows with
/// <c>since &lt;= index</c> and the history rows with <c>since &lt;= index &lt; until</c>. A live row is returned as a
/// <see cref="PastRow"/> without an end.
/// </summary>
/// <param name="Bucket">The bucket as it is now.</param>
/// <param name="Index">The log index.</param>
/// <param name="StampMax">No version of that time has a higher timestamp, so one seek skips all newer versions.</param>
internal sealed record BucketSnapshot(BucketRow Bucket, ulong Index, ulong StampMax)
{
    /// <summary>Versioning cannot be turned off again, so such a key never had two versions at once.</summary>
    public bool IsUnversioned => Bucket.Versioning == Versioning.Off;

    /// <summary>Of two states of the same version, the second.</summary>
    public static PastRow? Higher(PastRow? first, PastRow? second)
        => second is null || (first is not null && Stamp.IsBelow(second.Version.Position, first.Version.Position))
            ? first
            : second;

    /// <summary>The current version or delete marker of a key at that time.</summary>
    public PastRow? Find(MetadataReader rows, string key)
    {
        PastRow? live = FindLive(rows, key);
        if (live is not null && IsUnversioned)
            return live;
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(KeySchema.PastOf(Bucket.Id, key)));
        cursor.Seek(KeySchema.PastAfter(Bucket.Id, key, Index));
        return Higher(live, ReadPast(cursor, key));
    }

    /// <summary>The highest version of that time that has not changed since.</summary>
    public PastRow? FindLive(MetadataReader rows, string key)
    {
        if (IsUnversioned)
            return rows.NullVersion(Bucket.Id, key) is { } only && only.Since <= Index ? new PastRow { Version = only } : null;
        byte[] prefix = KeySchema.VersionsOf(Bucket.Id, key);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        cursor.Seek(prefix);
        return ReadLive(cursor, key);
    }

    /// <summary>As <see cref="FindLive"/>, with a cursor that is at the first row of the key, or after its rows.</summary>
    public PastRow? ReadLive(IKvCursor cursor, string key)
    {
        byte[] prefix = KeySchema.VersionsOf(Bucket.Id, key);
        byte[] top = KeySchema.VersionAt(Bucket.Id, key, Stamp.Written(StampMax, uint.MaxValue));
        SkipTo(cursor, top);
        for (; cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            VersionRow row = VersionRow.Parser.ParseFrom(cursor.Value);
            if (row.Since <= Index && (!row.IsNull || KeySchema.VersionAt(row).AsSpan().SequenceCompareTo(top) >= 0))
                return new PastRow { Version = row };
        }

        return null;
    }

    /// <summary>The highest version of that time that has changed since.</summary>
    public PastRow? ReadPast(IKvCursor cursor, string key)
    {
        byte[] prefix = KeySchema.PastOf(Bucket.Id, key);
        PastRow? highest = null;
        SkipTo(cursor, KeySchema.PastAfter(Bucket.Id, key, Index));
        for (; cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            PastRow row = PastRow.Parser.ParseFrom(cursor.Value);
            if (row.Version.Since <= Index)
                highest = Higher(highest, row);
            if (IsUnversioned)
                break;
        }

        return highest;
    }

    /// <summary>Moves a cursor forward only. One step is usually enough, and cheaper than a seek.</summary>
    public static void SkipTo(IKvCursor cursor, ReadOnlySpan<byte> key)
    {
        if (cursor.Valid && cursor.Key.SequenceCompareTo(key) < 0)
            cursor.Next();
        if (cursor.Valid && cursor.Key.SequenceCompareTo(key) < 0)
            cursor.Seek(key);
    }
}
