using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of replication streams and inbound streams. KeySchema.cs has the layout.</content>
public static partial class KeySchema
{
    internal const byte StreamTable = 0x90;
    internal const byte BacklogTable = 0x91;
    internal const byte WaitingTable = 0x92;
    internal const byte FailingTable = 0x93;
    internal const byte S3ReplicaTable = 0x94;
    internal const byte FindingTable = 0x95;
    internal const byte ReplicationKeyTable = 0x96;
    internal const byte InboundStreamTable = 0x97;
    internal const byte InboundTombstoneTable = 0x98;
    internal const byte InboundTombstoneIndexTable = 0x99;
    internal const byte HistoryTable = 0x9A;
    internal const byte WatchedKeyTable = 0x9C;
    internal const byte HeldChangeTable = 0x9D;
    internal const byte TargetClaimTable = 0x9E;
    internal const byte DegradedTable = 0x9F;

    /// <summary>
    /// The cursor of a version: its key in the table of versions, without the bucket. It is the same in every cluster.
    /// </summary>
    public static byte[] PlaceOf(VersionRow row) => VersionAt(0, row.Key, row.Position)[BucketBytes..];

    /// <summary>A cursor before all versions of a key, and after those of lower keys.</summary>
    public static byte[] PlaceBefore(string key) => VersionsOf(0, key)[BucketBytes..];

    /// <summary>The object key at a cursor.</summary>
    public static string KeyAt(ReadOnlySpan<byte> place) => Unescape(place[..place.IndexOf((ReadOnlySpan<byte>)[0, 1])]);

    internal static byte[] Stream(ulong id) => OfStream(StreamTable, id);

    /// <summary>Prefix of the rows of a stream or an inbound stream in a table.</summary>
    internal static byte[] OfStream(byte table, ulong id) => InBucket(table, id, []);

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

    internal static byte[] BacklogInOrder(ulong stream, BacklogEntry entry)
        => [.. Numbered(entry.HasFailed ? FailingTable : WaitingTable, stream, (ulong)entry.SinceMs), .. BytesOf(entry.First)];

    internal static byte[] ReplicationKey(string id) => [ReplicationKeyTable, .. Encoding.UTF8.GetBytes(id)];

    internal static byte[] TargetClaims(string target) => [TargetClaimTable, .. Encoding.UTF8.GetBytes(target)];

    // Ids of keys have one length, so the source needs no separator.
    internal static byte[] InboundStream(ulong bucketId, string keyId, string source)
        => InBucket(InboundStreamTable, bucketId, Encoding.UTF8.GetBytes(keyId + source));

    internal static byte[] InboundTombstoneInOrder(ulong stream, ulong index, ReadOnlySpan<byte> tombstoneKey)
        => [.. Numbered(InboundTombstoneIndexTable, stream, index), .. tombstoneKey[BucketBytes..]];

    internal static byte[] BytesOf(ulong number)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }
}
