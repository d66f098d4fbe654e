using System.Buffers.Binary;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// Sorts the extent headers that a rebuild finds. They wait in a database of their own, because those of a large disk do not fit
/// into memory. Not thread-safe.
/// <code>
/// key    the key of the shard row, complement of the commit sequence 8, segment 4, offset 8
/// value  the header
/// </code>
/// </summary>
internal sealed class FoundExtents : IDisposable
{
    private const int BatchRows = 512;
    private const int SegmentAt = IndexRow.ShardKeyBytes + 8, OffsetAt = SegmentAt + 4;

    private readonly IOrderedKv _rows;
    private readonly KvBatch _batch = new();

    /// <summary>Begins empty, whatever an interrupted rebuild has left in the folder.</summary>
    public FoundExtents(IOrderedKvFactory kv, string directory)
    {
        kv.Delete(directory);
        _rows = kv.Open(directory, new OrderedKvOptions(WriteAheadLog: false));
    }

    public void Add(ExtentHeader header, ExtentLocation extent)
    {
        Span<byte> key = stackalloc byte[OffsetAt + 8];
        IndexRow.Key(header.Shard.Key, header.Shard.AttemptId).CopyTo(key);
        BinaryPrimitives.WriteUInt64BigEndian(key[IndexRow.ShardKeyBytes..], ~header.CommitSequence);
        BinaryPrimitives.WriteUInt32BigEndian(key[SegmentAt..], extent.Segment);
        BinaryPrimitives.WriteInt64BigEndian(key[OffsetAt..], extent.Offset);
        Span<byte> value = stackalloc byte[ExtentHeader.Bytes];
        header.Encode(value);
        if (_batch.Put(key, value).Count >= BatchRows)
            WriteBatch();
    }

    /// <summary>All extents by shard and attempt, then the newest commit first, then by their places.</summary>
    public IEnumerable<(ExtentHeader Header, ExtentLocation Extent)> Sorted()
    {
        WriteBatch();
        using IKvView view = _rows.View();
        using IKvCursor at = view.Cursor();
        for (at.Seek([IndexRow.ShardPrefix]); at.Valid; at.Next())
        {
            if (!ExtentHeader.TryDecode(at.Value, out ExtentHeader header))
                throw new IOException("a header has changed while the index was rebuilt");
            uint segment = BinaryPrimitives.ReadUInt32BigEndian(at.Key[SegmentAt..]);
            long offset = BinaryPrimitives.ReadInt64BigEndian(at.Key[OffsetAt..]);
            yield return (header, new ExtentLocation(segment, offset, header.Length));
        }
    }

    public void Dispose() => _rows.Dispose();

    private void WriteBatch()
    {
        _rows.Write(_batch, sync: false);
        _batch.Clear();
    }
}
