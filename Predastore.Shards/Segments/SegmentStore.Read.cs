using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;

namespace Predastore.Shards.Segments;

/// <content>Look-ups and listings. They take no lock that a sync is waited for under.</content>
public sealed partial class SegmentStore
{
    // Try again this often. A row moves only when compaction swaps it, and that is rare.
    private const int OpenTriesMax = 16;

    /// <summary>
    /// Opens a committed shard: the attempt asked for, or the newest. Null if there is none, or if its segment is missing.
    /// </summary>
    /// <exception cref="IOException">The index cannot be read.</exception>
    public ShardReader? TryOpenRead(ShardKey shard, Guid? attemptId = null)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        for (var attempt = 0; attempt < OpenTriesMax; attempt++)
        {
            var moved = false;
            foreach (var row in Find(shard, attemptId))
            {
                if (TryAcquire(row) is not { } segments)
                {
                    moved |= Changed(row);
                    continue;
                }
                // The shard may have been deleted or moved since the look-up, and its range may already be a hole. So read the row again.
                if (!Changed(row, segments))
                    return new ShardReader(row, segments);
                ShardReader.Release(row, segments);
                moved = true;
            }
            if (!moved)
                return null;
        }
        throw new SegmentStoreException($"shard {shard} kept moving while it was opened");
    }

    /// <summary>The newest committed attempt, or null.</summary>
    public ShardRow? Stat(ShardKey shard) => Find(shard, null).FirstOrDefault()?.Shard;

    /// <summary>
    /// A page of the index, every attempt, in order of (objectHash, shardIndex, attempt id).
    /// </summary>
    /// <param name="from">First object hash, inclusive.</param>
    /// <param name="to">Last object hash, inclusive.</param>
    /// <param name="cursor">Empty to begin, then <see cref="ShardPage.Next"/>.</param>
    /// <param name="limit">Rows at most, at least 1.</param>
    /// <exception cref="ArgumentException">The cursor is not one of this listing.</exception>
    public ShardPage Scan(ObjectHash from, ObjectHash to, ReadOnlyMemory<byte> cursor, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        var first = IndexRow.KeyPrefix(new ShardKey(from, 0));
        if (cursor.Length != 0)
        {
            if (cursor.Length != IndexRow.ShardKeyBytes || cursor.Span[0] != IndexRow.ShardPrefix
                || cursor.Span.SequenceCompareTo(first) < 0)
            {
                throw new ArgumentException("the cursor does not belong to this listing", nameof(cursor));
            }
            first = cursor.ToArray();
        }
        var rows = new List<ShardRow>();
        using var view = _index.View();
        using var at = view.CursorBefore([IndexRow.ExtentPrefix]);
        for (at.Seek(first); at.Valid && at.Key[0] == IndexRow.ShardPrefix; at.Next())
        {
            var row = IndexRow.Decode(at.Key, at.Value);
            if (row.Shard.Key.ObjectHash > to)
                break;
            if (rows.Count == limit)
                return new ShardPage(rows, at.Key.ToArray());
            rows.Add(row.Shard);
        }
        return new ShardPage(rows, ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>The shards that begin at or after a place, in the order of the files. Each comes with the place of its first extent.</summary>
    /// <exception cref="IOException">The index cannot be read.</exception>
    public IReadOnlyList<(ShardKey Shard, Guid AttemptId, uint Segment, long Offset)> ScanFiles(uint segment, long offset, int limit)
    {
        var found = new List<(ShardKey, Guid, uint, long)>();
        using var view = _index.View();
        using var at = view.CursorBefore([IndexRow.TailPrefix]);
        for (at.Seek(IndexRow.ExtentKey(segment, offset)); found.Count < limit && at.Valid && at.Key[0] == IndexRow.ExtentPrefix; at.Next())
        {
            if (IndexRow.DecodeFirstExtent(at.Key, at.Value) is { } first)
                found.Add(first);
        }

        return found;
    }

    /// <summary>The number of the newest commit. A shard keeps its number when compaction moves it.</summary>
    public ulong CommitSequence => Volatile.Read(ref _commitSequence);

    /// <summary>The directory of the index, if it is not in the directory of the store; else null.</summary>
    public string? ExternalIndex => Path.GetRelativePath(_options.Directory, _options.IndexPath) == IndexFolder
        ? null
        : _options.IndexPath;

    /// <summary>True if a shard exists, and did so at a <see cref="CommitSequence"/>.</summary>
    public bool ExistedAt(ulong sequence, ShardKey shard, Guid attemptId)
        => Find(shard, attemptId) is [var row] && row.CommitSequence <= sequence;

    /// <summary>Rows of a shard, newest first.</summary>
    private List<IndexRow> Find(ShardKey shard, Guid? attemptId)
    {
        var rows = new List<IndexRow>(1);
        if (attemptId is { } attempt)
        {
            var key = IndexRow.Key(shard, attempt);
            if (_index.Get(key) is { } value)
                rows.Add(IndexRow.Decode(key, value));
            return rows;
        }
        var prefix = IndexRow.KeyPrefix(shard);
        using var view = _index.View();
        using var at = view.CursorBefore(IndexRow.KeyPrefix(shard with { ShardIndex = shard.ShardIndex + 1 }));
        for (at.Seek(prefix); at.Valid && at.Key.StartsWith(prefix); at.Next())
            rows.Add(IndexRow.Decode(at.Key, at.Value));
        rows.Sort((a, b) => b.CommitSequence.CompareTo(a.CommitSequence));
        return rows;
    }

    /// <summary>
    /// As the method below. If the index cannot be read, it releases the segments, because their space could never be freed otherwise.
    /// </summary>
    private bool Changed(IndexRow row, Segment[] held)
    {
        try
        {
            return Changed(row);
        }
        catch
        {
            ShardReader.Release(row, held);
            throw;
        }
    }

    private bool Changed(IndexRow row) =>
        _index.Get(IndexRow.Key(row.Shard.Key, row.Shard.AttemptId)) is not { } value || !value.AsSpan().SequenceEqual(row.Value());

    private Segment[]? TryAcquire(IndexRow row)
    {
        var segments = new Segment[row.Extents.Count];
        for (var i = 0; i < segments.Length; i++)
        {
            if (_segments.TryGetValue(row.Extents[i].Segment, out var segment) && segment.TryAcquire(row.Extents[i].Offset))
            {
                segments[i] = segment;
                continue;
            }
            ShardReader.Release(row, segments.AsSpan(0, i));
            return null;
        }
        return segments;
    }
}
