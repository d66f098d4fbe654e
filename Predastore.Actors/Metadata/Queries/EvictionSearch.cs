using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>Chooses the history rows for one eviction command, oldest first. The work of one query is bounded.</summary>
internal sealed class EvictionSearch(MetadataReader rows, FindEvictable query)
{
    private const int ChosenMax = 500, ReadMax = 5000;

    private readonly EvictionGuard _guard = new(rows, query.NowMs);
    private readonly EvictRewind _chosen = new() { BucketId = query.BucketId, Pass = query.Pass, Next = query.From };

    // By object key: the last history row that was chosen for deletion.
    private readonly Dictionary<string, byte[]> _deleted = [];
    private long _bytes;
    private int _read;

    private bool TakesAll => query.Pass >= EvictionPass.AllData;

    public void Fill(RewindPage page)
    {
        page.Evictable = _chosen;
        if (rows.Rewind(query.BucketId) is not { } state || rows.Bucket(query.BucketId) is not { } bucket)
            return;
        ulong last = Math.Min(query.Until, _guard.LastIndex(bucket.Id, query.Pass));
        byte[] log = KeySchema.OfBucket(KeySchema.PastLogTable, bucket.Id);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(log));
        cursor.Seek(KeySchema.Numbered(KeySchema.PastLogTable, bucket.Id, Math.Max(query.From, state.Freed)));
        for (; cursor.Valid && cursor.Key.StartsWith(log) && KeySchema.NumberIn(cursor.Key) <= last; cursor.Next())
        {
            // The next search starts at a log index, so one that has chosen nothing must get past its first index.
            _chosen.Next = KeySchema.NumberIn(cursor.Key);
            page.More = ++_read > ReadMax && _chosen.Next > query.From;
            if (page.More)
                return;
            if (rows.Past(cursor.Value) is not { } row || !_guard.Allows(row, query.Pass))
                continue;
            if (query.Pass.DeletesRows())
                ChooseRow(bucket, row);
            else if (!row.Version.ContentId.IsEmpty && (TakesAll || IsSuperseded(bucket, row)))
                ChooseData(row);
            page.More = _bytes >= query.Bytes || _chosen.Rows.Count >= ChosenMax;
            if (page.More)
                return;
        }
    }

    private void ChooseRow(BucketRow bucket, PastRow row)
    {
        if (!(TakesAll || row.Evicted || IsSuperseded(bucket, row))
            || !rows.IsNextOfKey(row, _deleted.GetValueOrDefault(row.Version.Key)))
            return;
        _deleted[row.Version.Key] = KeySchema.Past(row);
        Choose(row, row.MetadataBytes);
    }

    // Shared data is freed only with all its rows, so they go together, when it is the turn of the newest.
    private void ChooseData(PastRow row)
    {
        ByteString id = row.Version.ContentId;
        if (!row.IsCounted)
        {
            // Nothing records who shares the data of a row from feature level 4.
            if (TakesAll || rows.ReferencesTo(id) == 1)
                Choose(row, DataBytes(row.Version));
            return;
        }

        if (rows.Held(id) is not { BucketId: not 0 } held
            || !rows.Holders(id, held, 1)[0].AsSpan().SequenceEqual(KeySchema.Past(row)))
            return;
        PastRow[] others = [.. rows.Holders(id, held, ChosenMax + 1).Skip(1).Select(key => rows.Past(key)!)];
        _read += others.Length;
        if (!others.All(other => _guard.Allows(other, query.Pass)
            && (TakesAll || IsSuperseded(rows.Bucket(other.Version.BucketId)!, other))))
            return;
        Array.ForEach(others, other => Choose(other, 0));
        if (held.Rows == others.Length + 1)
            Choose(row, DataBytes(row.Version));
    }

    private long DataBytes(VersionRow row) => (long)row.Size - (query.IsLogical ? 0 : CompressionSaving.Of(rows, row));

    private void Choose(PastRow row, long bytes)
    {
        _chosen.Rows.Add(ByteString.CopyFrom(KeySchema.PastLog(row)));
        _bytes += bytes;
    }

    // A key that was only created again does not count: applications do that at once after a wipe.
    private bool IsSuperseded(BucketRow bucket, PastRow row)
    {
        if (row.Cause is PastCause.Overwritten or PastCause.Updated or PastCause.Renamed or PastCause.NewVersion)
            return !row.ByRestore;
        VersionRow version = row.Version;
        if (rows.Newest(bucket, version.Key) is { } live && live.Since < row.Until && IsSuccessor(live))
            return true;

        // Clients delete the versions of a key oldest first or newest first.
        using IKvCursor cursor = rows.View.Cursor();
        cursor.Seek([.. KeySchema.Past(row), 0]);
        if (IsAtSuccessor())
            return true;
        if (bucket.Versioning == Versioning.Off)
            return false;
        cursor.Seek(KeySchema.Past(row));
        cursor.Prev();
        return IsAtSuccessor();

        bool IsAtSuccessor() => cursor.Valid && cursor.Key.StartsWith(KeySchema.PastOf(bucket.Id, version.Key))
            && PastRow.Parser.ParseFrom(cursor.Value) is { Cause: PastCause.Deleted or PastCause.Expired } other
            && IsSuccessor(other.Version);

        bool IsSuccessor(VersionRow other) => !other.DeleteMarker && Stamp.IsBelow(version.Position, other.Position);
    }
}
