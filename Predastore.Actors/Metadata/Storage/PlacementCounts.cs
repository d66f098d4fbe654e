using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// The counts of data rows by disk and by shape, during one batch. Every new object changes a dozen of them, so each is read once
/// and written once.
/// </summary>
internal sealed class PlacementCounts(KvOverlay rows)
{
    private const int Group = KeySchema.StoragesPerRow;

    private readonly Dictionary<uint, DiskGroup> _ofGroup = [];
    private readonly Dictionary<ByteString, ShapeRow> _ofShape = [];

    /// <summary>The stored number of data rows that name a storage id.</summary>
    public static ulong Read(IKvView view, uint id) => view.Get(KeySchema.StorageUses(id)) is { } shared
        ? CountAt(shared, id % Group)
        : CountAt(view.Get(KeySchema.StorageUse(id)), 0);

    /// <summary>Null unless this batch knows the count.</summary>
    public ulong? OfDisk(uint id) => _ofGroup.GetValueOrDefault(id / Group)?.Counts[id % Group];

    public void CountDisk(uint id, bool add)
    {
        ref DiskGroup? group = ref CollectionsMarshal.GetValueRefOrAddDefault(_ofGroup, id / Group, out _);
        group ??= new DiskGroup(rows.Get(KeySchema.StorageUses(id)));
        ref ulong? count = ref group.Counts[id % Group];
        count ??= Stored(group, id);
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

    /// <summary>Writes the changed counts in the format of a feature level, and forgets them.</summary>
    public void Write(uint level)
    {
        foreach ((uint number, DiskGroup group) in _ofGroup)
        {
            if (level >= Feature.LeanRows)
                WriteShared(number * Group, group);
            else
                WriteEach(number * Group, group);
        }

        foreach ((ByteString shape, ShapeRow row) in _ofShape)
            rows.Set(KeySchema.Shape(shape.Span), row.Rows == 0 ? null : row.ToByteArray());
        _ofGroup.Clear();
        _ofShape.Clear();
    }

    // Zeros at the end of a row are left out.
    private static ulong CountAt(byte[]? row, uint place)
        => row?.Length > place * sizeof(ulong) ? BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan((int)place * sizeof(ulong))) : 0;

    private static byte[] BytesOf(ReadOnlySpan<ulong> counts)
    {
        byte[] row = new byte[counts.Length * sizeof(ulong)];
        for (int place = 0; place < counts.Length; place++)
            BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(place * sizeof(ulong)), counts[place]);
        return row;
    }

    private ulong Stored(DiskGroup group, uint id)
        => group.SharedRow is { } shared ? CountAt(shared, id % Group) : CountAt(rows.Get(KeySchema.StorageUse(id)), 0);

    private void WriteEach(uint first, DiskGroup group)
    {
        for (uint place = 0; place < Group; place++)
        {
            if (group.Counts[place] is { } count)
                rows.Set(KeySchema.StorageUse(first + place), BytesOf([count]));
        }
    }

    private void WriteShared(uint first, DiskGroup group)
    {
        Span<ulong> counts = stackalloc ulong[Group];
        for (uint place = 0; place < Group; place++)
        {
            counts[(int)place] = group.Counts[place] ?? Stored(group, first + place);
            if (group.SharedRow is null && KeySchema.StorageUse(first + place) is var own && rows.Get(own) is not null)
                rows.Set(own, null);
        }

        rows.Set(KeySchema.StorageUses(first), BytesOf(counts.TrimEnd(0UL)));
    }

    /// <summary>The disks that share a row from feature level 6. Until that row exists, each has its own.</summary>
    private sealed record DiskGroup(byte[]? SharedRow)
    {
        /// <summary>Null where nothing has changed.</summary>
        public ulong?[] Counts { get; } = new ulong?[Group];
    }
}
