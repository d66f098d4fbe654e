using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of foreign ids, remotes and moves.</content>
public static partial class KeySchema
{
    internal const byte ForeignIdTable = 0x26;
    internal const byte TombstoneTable = 0x27;
    internal const byte RemoteTable = 0x80;
    internal const byte MoveTable = 0x81;
    internal const byte SettledTable = 0x82;
    internal const byte OwedBytesTable = 0x83;
    internal const byte OwedHeadersTable = 0x84;
    internal const byte MoveNoteTable = 0x85;
    internal const byte VerifiedTable = 0x86;

    internal static byte[] ForeignId(ulong bucketId, string key, string id)
        => OfKey(ForeignIdTable, bucketId, key, Encoding.UTF8.GetBytes(id));

    // Without an id it is the prefix of the key's tombstones, and itself says that the key was probed.
    internal static byte[] Tombstone(ulong bucketId, string key, string id = "")
        => OfKey(TombstoneTable, bucketId, key, Encoding.UTF8.GetBytes(id));

    internal static byte[] Remote(string name) => [RemoteTable, .. Encoding.UTF8.GetBytes(name)];

    internal static byte[] Move(ulong bucketId) => OfBucket(MoveTable, bucketId);

    // By its end, so that one seek forwards finds the range of a key.
    internal static byte[] Settled(ulong bucketId, ReadOnlySpan<byte> end) => InBucket(SettledTable, bucketId, end);

    internal static byte[] Owed(byte table, VersionRow row)
    {
        Span<byte> inverted = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(inverted, ~row.Position.Index);
        return OfKey(table, row.BucketId, row.Key, inverted);
    }

    internal static (string Key, Position Position) VersionOfOwed(ReadOnlySpan<byte> key) => (
        Unescape(key[BucketBytes..^(sizeof(ulong) + TerminatorBytes)]),
        Stamp.At(~BinaryPrimitives.ReadUInt64BigEndian(key[^sizeof(ulong)..])));

    internal static byte[] MigrationNote(ulong bucketId, NoteKind kind, string key, string id)
        => OfKey(MoveNoteTable, bucketId, key, [(byte)kind, .. Encoding.UTF8.GetBytes(id)]);

    // The value is the pass that has counted the key.
    internal static byte[] Verified(ulong bucketId, string key, VerifyStage stage)
        => OfKey(VerifiedTable, bucketId, key, [(byte)stage]);

    /// <summary>Prefix of a bucket's rows in a table.</summary>
    internal static byte[] OfBucket(byte table, ulong bucketId) => InBucket(table, bucketId, []);
}
