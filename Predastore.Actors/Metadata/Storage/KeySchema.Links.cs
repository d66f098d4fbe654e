using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of links and inlets.</content>
public static partial class KeySchema
{
    internal const byte LinkTable = 0x90;
    internal const byte BacklogTable = 0x91;
    internal const byte WaitingTable = 0x92;
    internal const byte FailingTable = 0x93;
    internal const byte ForeignCopyTable = 0x94;
    internal const byte FindingTable = 0x95;
    internal const byte LinkKeyTable = 0x96;
    internal const byte InboundStreamTable = 0x97;
    internal const byte InboundTombstoneTable = 0x98;
    internal const byte InboundTombstoneIndexTable = 0x99;
    internal const byte HistoryTable = 0x9A;
    internal const byte HeldChangeTable = 0x9D;
    internal const byte TargetClaimTable = 0x9E;
    internal const byte DegradedTable = 0x9F;

    /// <summary>The place of a version in its bucket. It is the same in every cluster.</summary>
    public static byte[] PlaceOf(VersionRow row) => VersionAt(0, row.Key, row.Position)[BucketBytes..];

    /// <summary>A place that lies before all versions of a key, and behind those of lower keys.</summary>
    public static byte[] PlaceBefore(string key) => VersionsOf(0, key)[BucketBytes..];

    /// <summary>The key at a place.</summary>
    public static string KeyAt(ReadOnlySpan<byte> place) => Unescape(place[..place.IndexOf((ReadOnlySpan<byte>)[0, 1])]);

    /// <summary>Prefix of the rows of a link or an inlet in a table.</summary>
    internal static byte[] OfLink(byte table, ulong id) => InBucket(table, id, []);

    /// <summary>Prefix of the slots of one key.</summary>
    internal static byte[] Slots(byte table, ulong id, string key) => OfKey(table, id, key, []);

    internal static byte[] Slot(byte table, ulong id, string key, Position? slot)
    {
        Span<byte> position = stackalloc byte[PositionBytes];
        WritePosition(position, slot ?? new Position());
        return OfKey(table, id, key, position);
    }

    /// <summary>The lowest key of a number, in a table that a time or a number orders.</summary>
    internal static byte[] Numbered(byte table, ulong id, ulong number) => InBucket(table, id, BytesOf(number));

    internal static ulong NumberIn(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt64BigEndian(key[BucketBytes..]);

    internal static byte[] BacklogInOrder(ulong link, BacklogEntry due)
        => [.. Numbered(due.Tries > 0 ? FailingTable : WaitingTable, link, (ulong)due.SinceMs), .. BytesOf(due.First)];

    internal static byte[] LinkKey(string id) => [LinkKeyTable, .. Encoding.UTF8.GetBytes(id)];

    internal static byte[] TargetClaims(string target) => [TargetClaimTable, .. Encoding.UTF8.GetBytes(target)];

    // Ids of keys have one length, so the source needs no separator.
    internal static byte[] Inlet(ulong bucketId, string keyId, string source)
        => InBucket(InboundStreamTable, bucketId, Encoding.UTF8.GetBytes(keyId + source));

    internal static byte[] InboundTombstoneInOrder(ulong inlet, ulong index, ReadOnlySpan<byte> grave)
        => [.. Numbered(InboundTombstoneIndexTable, inlet, index), .. grave[BucketBytes..]];

    internal static byte[] BytesOf(ulong number)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }
}
