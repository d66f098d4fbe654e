using System.Buffers.Binary;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>What the rows of the index name in one segment.</summary>
/// <param name="LiveBytes">Footprint of its extents.</param>
/// <param name="End">No extent reaches beyond this offset.</param>
internal readonly record struct SegmentUse(long LiveBytes, long End);

/// <summary>
/// The sums over all shard rows of an index. They change in the same batch as those rows, so a store that opens need not read
/// them, even after a crash. Not thread-safe.
/// <code>
/// use row      key   05, segment 4
///              value live bytes 8, end 8
/// sum row      key   06
///              value shards 8, commit sequence 8
/// </code>
/// All big-endian. The use rows count only while the sum row is there.
/// </summary>
internal sealed class SegmentTotals
{
    private const int UseKeyBytes = 5;
    private const int ValueBytes = 16;

    private readonly Dictionary<uint, SegmentUse> _segments = [];
    private readonly HashSet<uint> _changed = [];

    public static ReadOnlySpan<byte> SumKey => [IndexRow.SumPrefix];

    /// <summary>The segments that rows name, whether their files exist or not.</summary>
    public IReadOnlyDictionary<uint, SegmentUse> Segments => _segments;

    public long Shards { get; private set; }

    public ulong CommitSequence { get; private set; }

    /// <summary>True once the index holds these totals. From then on every batch has to carry their changes.</summary>
    public bool IsStored { get; private set; }

    /// <summary>The totals that an index holds, or null.</summary>
    /// <exception cref="InvalidDataException">A row has a wrong length.</exception>
    public static SegmentTotals? TryRead(IOrderedKv index)
    {
        if (index.Get(SumKey) is not { } sum)
            return null;
        (long shards, long sequence) = Decode(sum);
        var totals = new SegmentTotals { Shards = shards, CommitSequence = (ulong)sequence, IsStored = true };
        foreach ((uint segment, SegmentUse use) in UseRows(index))
            totals._segments[segment] = use;
        return totals;
    }

    /// <summary>Notes that commits up to this one have been made, even if their shards are deleted.</summary>
    public void Reach(ulong sequence) => CommitSequence = Math.Max(CommitSequence, sequence);

    public void Add(IndexRow row)
    {
        Shards++;
        Reach(row.CommitSequence);
        foreach (ExtentLocation extent in row.Extents)
            Count(extent, 1);
    }

    public void Remove(IndexRow row)
    {
        Shards--;
        foreach (ExtentLocation extent in row.Extents)
            Count(extent, -1);
    }

    public void Move(ExtentLocation from, ExtentLocation to)
    {
        Count(to, 1);
        Count(from, -1);
    }

    /// <summary>Adds what has changed to the batch that changes the rows.</summary>
    public KvBatch AddTo(KvBatch batch)
    {
        if (!IsStored)
            return batch;
        foreach (uint segment in _changed)
        {
            if (_segments.TryGetValue(segment, out SegmentUse use))
                batch.Put(UseKey(segment), Encode(use.LiveBytes, use.End));
            else
                batch.Delete(UseKey(segment));
        }

        _changed.Clear();
        return batch.Put(SumKey, Encode(Shards, (long)CommitSequence));
    }

    /// <summary>Makes the batch that stores these totals for the first time, in the place of any earlier ones.</summary>
    public KvBatch FirstBatch(IOrderedKv index)
    {
        _changed.UnionWith(UseRows(index).Select(row => row.Segment).Concat(_segments.Keys));
        IsStored = true;
        return AddTo(new KvBatch());
    }

    private static IEnumerable<(uint Segment, SegmentUse Use)> UseRows(IOrderedKv index)
    {
        using IKvView view = index.View();
        using IKvCursor at = view.CursorBefore([IndexRow.SumPrefix]);
        for (at.Seek([IndexRow.UsePrefix]); at.Valid && at.Key[0] == IndexRow.UsePrefix; at.Next())
        {
            if (at.Key.Length != UseKeyBytes)
                throw WrongLength();
            (long live, long end) = Decode(at.Value);
            yield return (BinaryPrimitives.ReadUInt32BigEndian(at.Key[1..]), new SegmentUse(live, end));
        }
    }

    private static byte[] UseKey(uint segment)
    {
        byte[] key = [IndexRow.UsePrefix, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(1), segment);
        return key;
    }

    private static byte[] Encode(long first, long second)
    {
        byte[] value = new byte[ValueBytes];
        BinaryPrimitives.WriteInt64BigEndian(value, first);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(8), second);
        return value;
    }

    private static (long First, long Second) Decode(ReadOnlySpan<byte> value) => value.Length == ValueBytes
        ? (BinaryPrimitives.ReadInt64BigEndian(value), BinaryPrimitives.ReadInt64BigEndian(value[8..]))
        : throw WrongLength();

    private static InvalidDataException WrongLength() => new("a row of totals in the index has a wrong length");

    private void Count(ExtentLocation extent, int sign)
    {
        (long live, long end) = _segments.GetValueOrDefault(extent.Segment);
        live += sign * extent.Footprint;
        if (live > 0)
            _segments[extent.Segment] = new SegmentUse(live, Math.Max(end, extent.Offset + extent.Footprint));
        else
            _segments.Remove(extent.Segment);
        if (IsStored)
            _changed.Add(extent.Segment);
    }
}
