using System.Buffers;
using System.Buffers.Binary;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>A row of a layer. In a block: key length 4, value length 4 (-1 for a tombstone), key, value. Big-endian.</summary>
internal readonly record struct TableRow(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, bool IsDeleted = false)
{
    private const int HeadBytes = 8;

    /// <summary>The rows of a block. Null if the block is malformed or empty, or its keys do not ascend.</summary>
    public static List<TableRow>? ReadAll(ReadOnlyMemory<byte> block)
    {
        List<TableRow> rows = [];
        while (block.Length >= HeadBytes)
        {
            int key = BinaryPrimitives.ReadInt32BigEndian(block.Span);
            int value = BinaryPrimitives.ReadInt32BigEndian(block.Span[4..]);
            int stored = Math.Max(0, value);
            if (key < 0 || value < -1 || (long)HeadBytes + key + stored > block.Length)
                return null;
            var row = new TableRow(block.Slice(HeadBytes, key), block.Slice(HeadBytes + key, stored), value < 0);
            if (rows.Count > 0 && rows[^1].CompareTo(row.Key) >= 0)
                return null;
            rows.Add(row);
            block = block[(HeadBytes + key + stored)..];
        }

        return block.IsEmpty && rows.Count > 0 ? rows : null;
    }

    public int CompareTo(ReadOnlyMemory<byte> key) => Key.Span.SequenceCompareTo(key.Span);

    public void WriteTo(IBufferWriter<byte> block)
    {
        Span<byte> head = block.GetSpan(HeadBytes);
        BinaryPrimitives.WriteInt32BigEndian(head, Key.Length);
        BinaryPrimitives.WriteInt32BigEndian(head[4..], IsDeleted ? -1 : Value.Length);
        block.Advance(HeadBytes);
        block.Write(Key.Span);
        block.Write(Value.Span);
    }
}
