using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Shards.Striping;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// The count of data rows by their <see cref="DataShape"/>. Each row names the shape under which it is counted. From the first
/// <see cref="CountShapes"/> on, every change of a row gives it its shape, and the count reaches the others.
/// </content>
internal sealed partial class CommandApplier
{
    private CommandResult Count(CountShapes count)
    {
        Counters counters = _rows.Counters();
        if (counters.HasAllShapes) return Ok();
        if (counters.ShapesCounted.IsEmpty) counters.ShapesCounted = ByteString.CopyFrom(KeySchema.DataTable);

        List<DataRow> page = [];
        using (IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After([KeySchema.DataTable])))
        {
            long limit = Math.Clamp(count.Limit, 1, CountedRowsMax);
            for (cursor.Seek(counters.ShapesCounted.Span); IsData(cursor) && page.Count < limit; cursor.Next())
                page.Add(DataRow.Parser.ParseFrom(cursor.Value));
            counters.ShapesCounted = IsData(cursor) ? ByteString.CopyFrom(cursor.Key) : Counters.AllCounted;
        }

        foreach (DataRow data in page.Where(data => Assess(data, _rows.Heal(data.DataId))))
            _rows.PutData(data);
        return Ok();

        static bool IsData(IKvCursor cursor) => cursor.Valid && cursor.Key[0] == KeySchema.DataTable;
    }

    /// <summary>
    /// Counts a row under the shape that it has now. True if that changed the row, which the caller then writes.
    /// </summary>
    private bool Assess(DataRow data, HealRow? heal)
    {
        if (_rows.Counters().ShapesCounted.IsEmpty) return false;
        Span<long> hosts = stackalloc long[data.Placement.Count];
        int good = 0;
        for (int shard = 0; shard < hosts.Length; shard++)
        {
            if (!data.Missing.Contains((uint)shard) && heal?.Shards.Contains((uint)shard) != true)
                hosts[good++] = _rows.Caches.Hosts.Of(_rows, data.Placement[shard]);
        }

        var code = new Geometry((int)data.DataShards, (int)data.ParityShards);
        ByteString before = data.Shape;

        // Data that was given up no longer counts against the redundancy of the store.
        ByteString shape = DataShape.BytesOf(code, data.Copies, hosts[..good]);
        _rows.SetShape(data, heal is { GivenUp: true } ? ByteString.Empty : shape);
        return data.Shape != before;
    }
}
