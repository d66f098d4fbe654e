using System.Runtime.InteropServices;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// A view with the writes on top that it may lack: those of the batch that is being made, and those of earlier batches. Invariant:
/// it holds every write after <see cref="DroppedTo"/>. So any view from that log index on may lie below it, and all of them give
/// the same rows. One thread. Disposing it leaves the view below alone.
/// </summary>
internal sealed class KvOverlay : IKvView
{
    private const int Tables = 256, IdleCapacityMax = 16_384;

    // Greater than every key: no table has prefix FF.
    private static readonly byte[] s_end = [0xFF];

    private readonly Dictionary<byte[], PendingRow> _rows = new(ByteOrder.Instance);
    private readonly Dictionary<byte[], PendingRow>.AlternateLookup<ReadOnlySpan<byte>> _bySpan;
    private readonly Queue<PendingBatch> _sealed = [];
    private readonly int[] _rowsOfTable = new int[Tables];

    // Only cursors need an order, so a table has one only while they visit it.
    private readonly List<OrderedTable> _ordered = [];
    private PendingBatch _open = new();

    public KvOverlay(IKvView below) => (Below, _bySpan) = (below, _rows.GetAlternateLookup<ReadOnlySpan<byte>>());

    public IKvView Below { get; set; }

    /// <summary>The log index of the last batch that was dropped.</summary>
    public ulong DroppedTo { get; private set; }

    /// <inheritdoc/>
    public byte[]? Get(ReadOnlySpan<byte> key) => _bySpan.TryGetValue(key, out PendingRow? row) ? row.Value : Below.Get(key);

    /// <summary>Sets a key, or removes it when the value is null.</summary>
    public void Set(byte[] key, byte[]? value)
    {
        ref PendingRow? slot = ref CollectionsMarshal.GetValueRefOrAddDefault(_rows, key, out _);
        if (slot?.Batch == _open)
        {
            slot.Value = value;
            return;
        }

        // Other threads read the rows of a sealed batch, so they never change.
        if (slot is null)
            _rowsOfTable[key[0]]++;
        else
            slot.IsReplaced = true;
        _open.Rows.Add(slot = new PendingRow(key, _open) { Value = value });
        OrderOf(key[0])?.Set(slot);
    }

    /// <summary>Ends a batch at a log index. Its rows stay visible until they are dropped.</summary>
    public PendingBatch Seal(ulong index)
    {
        PendingBatch batch = _open;
        batch.Index = index;
        _sealed.Enqueue(batch);
        _open = new PendingBatch();
        _ordered.RemoveAll(static table => !table.TakeVisit());
        return batch;
    }

    /// <summary>Forgets the batches up to a log index, which the database must have.</summary>
    public void Drop(ulong index)
    {
        while (_sealed.TryPeek(out PendingBatch? batch) && batch.Index <= index)
        {
            foreach (PendingRow row in _sealed.Dequeue().Rows)
            {
                if (row.IsReplaced)
                    continue;
                _rows.Remove(row.Key);
                _rowsOfTable[row.Key[0]]--;
            }

            DroppedTo = batch.Index;
            foreach (OrderedTable table in _ordered)
                table.Remove(batch);
        }

        if (_rows.Count == 0 && _rows.Capacity > IdleCapacityMax)
            _rows.TrimExcess();
    }

    /// <inheritdoc/>
    public IKvCursor Cursor() => new MergingCursor(this, Below.Cursor(), s_end);

    /// <inheritdoc/>
    public IKvCursor CursorBefore(byte[] end) => new MergingCursor(this, Below.CursorBefore(end), end);

    /// <inheritdoc/>
    public void Dispose()
    {
    }

    private OrderedTable? OrderOf(int table)
    {
        foreach (OrderedTable ordered in _ordered)
        {
            if (ordered.Table == table)
                return ordered;
        }

        return null;
    }

    // Without the end, each seek in an empty range would step over all deletions that follow the range.
    private PendingRow? First(ReadOnlySpan<byte> from, bool isAfter, byte[] end)
    {
        for (int table = from.IsEmpty ? 0 : from[0]; table < end[0] || (table == end[0] && end.Length > 1); table++)
        {
            if (_rowsOfTable[table] > 0 && (OrderOf(table) ?? Order(table)).First(from, isAfter) is { } row)
                return row.Key.AsSpan().SequenceCompareTo(end) < 0 ? row : null;
        }

        return null;
    }

    private OrderedTable Order(int table)
    {
        _ordered.Add(new OrderedTable(table, [.. _rows.Values.Where(row => row.Key[0] == table)]));
        return _ordered[^1];
    }

    private sealed class OrderedTable
    {
        private readonly List<PendingRow> _rows;
        private bool _wasVisited;

        public OrderedTable(int table, List<PendingRow> rows)
        {
            (Table, _rows) = (table, rows);
            rows.Sort(PendingRow.Compare);
        }

        public int Table { get; }

        public bool TakeVisit()
        {
            (bool wasVisited, _wasVisited) = (_wasVisited, false);
            return wasVisited;
        }

        public void Set(PendingRow row)
        {
            int at = Search(row.Key);
            if (at >= 0)
                _rows[at] = row;
            else
                _rows.Insert(~at, row);
        }

        public void Remove(PendingBatch batch) => _rows.RemoveAll(row => row.Batch == batch);

        public PendingRow? First(ReadOnlySpan<byte> from, bool isAfter)
        {
            _wasVisited = true;
            int found = Search(from), at = found < 0 ? ~found : isAfter ? found + 1 : found;
            return at < _rows.Count ? _rows[at] : null;
        }

        // As List.BinarySearch, which cannot take a span.
        private int Search(ReadOnlySpan<byte> key)
        {
            int low = 0;
            for (int high = _rows.Count - 1; low <= high;)
            {
                int middle = (low + high) / 2, order = key.SequenceCompareTo(_rows[middle].Key);
                if (order == 0)
                    return middle;
                (low, high) = order > 0 ? (middle + 1, high) : (low, middle - 1);
            }

            return ~low;
        }
    }

    // Asks the overlay again on every move, because writes may come between two moves. No command walks backwards.
    private sealed class MergingCursor(KvOverlay overlay, IKvCursor below, byte[] end) : IKvCursor
    {
        private byte[]? _key;

        // Null while the row comes from below.
        private byte[]? _value;

        public bool Valid => _key is not null;

        public ReadOnlySpan<byte> Key => _key;

        public ReadOnlySpan<byte> Value => _value is null && Valid ? below.Value : _value;

        public void Seek(ReadOnlySpan<byte> key)
        {
            below.Seek(key);
            MoveTo(key, isAfter: false);
        }

        public void Next()
        {
            if (_key is not null)
                MoveTo(_key, isAfter: true);
        }

        public void SeekForPrev(ReadOnlySpan<byte> key) => throw new NotSupportedException("the overlay is walked forwards only");

        public void Prev() => throw new NotSupportedException("the overlay is walked forwards only");

        public void Dispose() => below.Dispose();

        private void MoveTo(ReadOnlySpan<byte> from, bool isAfter)
        {
            while (true)
            {
                if (isAfter && below.Valid && below.Key.SequenceEqual(from))
                    below.Next();
                PendingRow? pending = overlay.First(from, isAfter, end);
                if (pending is null || (below.Valid && below.Key.SequenceCompareTo(pending.Key) < 0))
                {
                    (_key, _value) = (below.Valid ? below.Key.ToArray() : null, null);
                    return;
                }

                (_key, _value) = (pending.Key, pending.Value);
                if (_value is not null)
                    return;

                // A pending delete hides this key here and below.
                from = pending.Key;
                isAfter = true;
            }
        }
    }
}
