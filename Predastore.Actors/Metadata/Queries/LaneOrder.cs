using System.Buffers.Binary;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// An order of the data rows of a partition in which neighbours lie on different disks. In the order of their ids, thousands of
/// rows after each other have the same place on the ring, so a rebuild would use a few disks at a time.
/// <code>
/// a data id:  | partition 6 bits | lane 6 bits | rest |      rows are sorted by the rest, and then by the lane
/// </code>
/// </summary>
internal static class LaneOrder
{
    private const int Lanes = 64;

    /// <summary>Bytes that sort as the rows do. They begin with the rest of the id, after twelve bits that are zero.</summary>
    public static byte[] KeyOf(ReadOnlySpan<byte> dataId) => [0, (byte)(dataId[1] & 0x0F), .. dataId[2..], (byte)LaneOf(dataId)];

    /// <summary>The values of the data rows that follow an id; all of the partition if the id is empty.</summary>
    public static IEnumerable<byte[]> Rows(IKvView view, int partition, ReadOnlyMemory<byte> after)
    {
        byte[] end = KeySchema.PartitionEnd(KeySchema.DataTable, partition);
        List<IKvCursor> cursors = [view.CursorBefore(end)];
        var heads = new PriorityQueue<(IKvCursor Cursor, int Lane), byte[]>(ByteOrder.Instance);
        try
        {
            // Only a lane with rows gets a cursor of its own, because most partitions of a small store are nearly empty.
            for (int lane = 0; lane < Lanes;)
            {
                IKvCursor cursor = cursors[^1];
                cursor.Seek(KeySchema.Data(Start(partition, lane, after.Span)));
                if (!TryOffer(cursor, lane))
                {
                    lane = LaneAt(cursor);
                    continue;
                }

                cursors.Add(view.CursorBefore(end));
                lane++;
            }

            while (heads.TryDequeue(out (IKvCursor Cursor, int Lane) head, out _))
            {
                yield return head.Cursor.Value.ToArray();
                head.Cursor.Next();
                TryOffer(head.Cursor, head.Lane);
            }
        }
        finally
        {
            cursors.ForEach(cursor => cursor.Dispose());
        }

        int LaneAt(IKvCursor cursor) => cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0 ? LaneOf(cursor.Key[1..]) : Lanes;

        bool TryOffer(IKvCursor cursor, int lane)
        {
            if (LaneAt(cursor) != lane)
                return false;
            heads.Enqueue((cursor, lane), KeyOf(cursor.Key[1..]));
            return true;
        }
    }

    private static int LaneOf(ReadOnlySpan<byte> dataId) => (BinaryPrimitives.ReadUInt16BigEndian(dataId) >> 4) % Lanes;

    // The least id of a lane that follows another id.
    private static byte[] Start(int partition, int lane, ReadOnlySpan<byte> after)
    {
        (byte first, byte second) = ((byte)((partition << 2) | (lane >> 4)), (byte)(lane << 4));
        if (after.Length < 2)
            return [first, second];
        byte[] same = [first, (byte)(second | (after[1] & 0x0F)), .. after[2..]];
        return lane > LaneOf(after) ? same : [.. same, 0];
    }
}
