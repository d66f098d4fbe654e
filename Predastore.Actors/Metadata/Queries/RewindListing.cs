using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>One page of the objects of a bucket at a point in time. It merges the version table and the history table.</summary>
internal sealed class RewindListing : IDisposable
{
    private readonly MetadataReader _rows;
    private readonly BucketSnapshot _snapshot;
    private readonly ListingWindow _window;
    private readonly byte[] _liveRange, _pastRange;
    private readonly IKvCursor _live, _past;

    public RewindListing(IKvView view, BucketSnapshot snapshot, ListVersions query)
    {
        _rows = new MetadataReader(view);
        (_snapshot, _window) = (snapshot, new ListingWindow(query.Prefix, query.Delimiter, query.After));
        (_live, _liveRange) = Open(KeySchema.VersionTable);
        (_past, _pastRange) = Open(KeySchema.PastTable);

        (IKvCursor, byte[]) Open(byte table)
        {
            byte[] range = KeySchema.KeysFrom(table, snapshot.Bucket.Id, _window.Prefix);
            byte[] marker = KeySchema.After(KeySchema.Slots(table, snapshot.Bucket.Id, _window.After));
            IKvCursor cursor = view.CursorBefore(KeySchema.After(range));
            cursor.Seek(marker.AsSpan().SequenceCompareTo(range) > 0 ? marker : range);
            return (cursor, range);
        }
    }

    public void Fill(QueryResult result, int limit, bool isBrief)
    {
        var page = new EntryPage(result, limit, isBrief);
        while (NextKey() is { } escaped)
        {
            ReadOnlySpan<byte> group = _window.GroupOf(escaped);
            if (!group.IsEmpty && _window.Passed(group))
            {
                SkipPrefix(group);
                continue;
            }

            string key = KeySchema.Unescape(escaped);
            VersionRow? row = BucketSnapshot.Higher(_snapshot.ReadLive(_live, key), _snapshot.ReadPast(_past, key))?.Version;
            if (row is not { DeleteMarker: false })
            {
                if (_window.EndsAtHidden(key, !group.IsEmpty, _rows, result))
                    return;
                SkipKey(escaped);
            }
            else if (page.IsFull)
            {
                (result.Truncated, result.NextAfter) = (true, result.Entries[^1].Version?.Key ?? result.Entries[^1].CommonPrefix);
                return;
            }
            else if (group.IsEmpty)
            {
                page.Add(new ListEntry { Version = row, IsLatest = true });
                SkipKey(escaped);
            }
            else
            {
                page.Add(new ListEntry { CommonPrefix = KeySchema.Unescape(group) });
                SkipPrefix(group);
            }
        }
    }

    public void Dispose()
    {
        _live.Dispose();
        _past.Dispose();
    }

    private static ReadOnlySpan<byte> KeyAt(IKvCursor cursor, byte[] range)
        => cursor.Valid && cursor.Key.StartsWith(range) ? KeySchema.EscapedKeyOf(cursor.Key) : [];

    private byte[]? NextKey()
    {
        ReadOnlySpan<byte> live = KeyAt(_live, _liveRange), past = KeyAt(_past, _pastRange);
        ReadOnlySpan<byte> lower = past.IsEmpty || (!live.IsEmpty && live.SequenceCompareTo(past) < 0) ? live : past;
        return lower.IsEmpty ? null : lower.ToArray();
    }

    // With its terminator, a key is the prefix of no other key.
    private void SkipKey(byte[] escaped) => SkipPrefix([.. escaped, 0, 1]);

    private void SkipPrefix(ReadOnlySpan<byte> escaped)
    {
        BucketSnapshot.SkipTo(_live, KeySchema.After(KeySchema.KeysFrom(KeySchema.VersionTable, _snapshot.Bucket.Id, escaped)));
        BucketSnapshot.SkipTo(_past, KeySchema.After(KeySchema.KeysFrom(KeySchema.PastTable, _snapshot.Bucket.Id, escaped)));
    }
}
