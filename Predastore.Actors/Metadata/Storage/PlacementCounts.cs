using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// The counts of data rows by disk and by shape, during one batch. Every new object changes a dozen of them, so each is read once
/// and written once.
/// </summary>
internal sealed class PlacementCounts(KvOverlay rows)
{
    private readonly Dictionary<uint, ulong> _ofDisk = [];
    private readonly Dictionary<ByteString, ShapeRow> _ofShape = [];

    /// <summary>Null unless this batch has changed the count.</summary>
    public ulong? OfDisk(uint id) => _ofDisk.TryGetValue(id, out ulong count) ? count : null;

    public void CountDisk(uint id, bool add)
    {
        ref ulong count = ref CollectionsMarshal.GetValueRefOrAddDefault(_ofDisk, id, out bool isKnown);
        if (!isKnown && rows.Get(KeySchema.StorageUse(id)) is { } stored)
            count = BinaryPrimitives.ReadUInt64BigEndian(stored);
        count = add ? count + 1 : count - 1;
    }

    public void CountShape(ByteString shape, ulong bytes, bool add)
    {
        if (shape.IsEmpty)
            return;
        ref ShapeRow? row = ref CollectionsMarshal.GetValueRefOrAddDefault(_ofShape, shape, out _);
        row ??= rows.Get(KeySchema.Shape(shape.Span)) is { } stored ? ShapeRow.Parser.ParseFrom(stored) : new() { Shape = shape };
        (row.Rows, row.Bytes) = add ? (row.Rows + 1, row.Bytes + bytes) : (row.Rows - 1, row.Bytes - bytes);

        // The row is deleted, so it must begin at zero again whether or not the batch ends here.
        if (row.Rows == 0)
            row.Bytes = 0;
    }

    public void Write()
    {
        foreach ((uint id, ulong count) in _ofDisk)
        {
            byte[] value = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(value, count);
            rows.Set(KeySchema.StorageUse(id), value);
        }

        foreach ((ByteString shape, ShapeRow row) in _ofShape)
            rows.Set(KeySchema.Shape(shape.Span), row.Rows == 0 ? null : row.ToByteArray());
    }
}
