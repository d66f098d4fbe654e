using System.Buffers.Binary;
using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of the rewind history.</content>
public static partial class KeySchema
{
    internal const byte PastTable = 0xB0;
    internal const byte PastLogTable = 0xB1;
    internal const byte TimeMarkTable = 0xB2;
    internal const byte RewindTable = 0xB3;
    internal const byte RestoreTable = 0xB4;
    internal const byte HeldTable = 0xB5;
    internal const byte LeftOutTable = 0xB6;

    /// <summary>The row of a deleted bucket is stored under this prefix, its name, a slash and its id.</summary>
    internal const string DeletedBucketPrefix = "deleted/";

    internal static bool IsDeletedBucket(string name) => name.StartsWith(DeletedBucketPrefix, StringComparison.Ordinal);

    internal static byte[] Past(PastRow row)
    {
        Span<byte> suffix = stackalloc byte[sizeof(ulong) + PositionBytes];
        BinaryPrimitives.WriteUInt64BigEndian(suffix, row.Until);
        WritePosition(suffix[sizeof(ulong)..], row.Version.Position);
        return OfKey(PastTable, row.Version.BucketId, row.Version.Key, suffix);
    }

    /// <summary>Prefix of the history rows of one object key.</summary>
    internal static byte[] PastOf(ulong bucketId, string key) => OfKey(PastTable, bucketId, key, []);

    /// <summary>Where the history rows of an object key begin that ended after a log index.</summary>
    internal static byte[] PastAfter(ulong bucketId, string key, ulong index)
        => OfKey(PastTable, bucketId, key, BytesOf(index + 1));

    internal static byte[] PastLog(PastRow row)
        => [.. Numbered(PastLogTable, row.Version.BucketId, row.Until), .. BytesOf(row.Number).AsSpan(sizeof(uint))];

    /// <summary>Also the prefix of its holders. The IDs of data rows and uploads differ in length.</summary>
    internal static byte[] Held(ByteString contentId) => [HeldTable, (byte)contentId.Length, .. contentId.Span];

    /// <summary>They sort newest first.</summary>
    internal static byte[] Holder(PastRow row)
        => [.. Held(row.Version.ContentId), .. BytesOf(~row.Until), .. BytesOf(~row.Number).AsSpan(sizeof(uint))];

    internal static byte[] TimeMark(long second) => [TimeMarkTable, .. BytesOf((ulong)second)];

    internal static byte[] Rewind(ulong bucketId) => OfBucket(RewindTable, bucketId);

    internal static byte[] Restore(ulong id) => [RestoreTable, .. BytesOf(id)];

    /// <summary>In the version table or the history table: prefix of the rows whose key starts with the escaped bytes.</summary>
    internal static byte[] KeysFrom(byte table, ulong bucketId, ReadOnlySpan<byte> escaped) => InBucket(table, bucketId, escaped);

    /// <summary>The escaped object key in a key of either table.</summary>
    internal static ReadOnlySpan<byte> EscapedKeyOf(ReadOnlySpan<byte> key)
        => EscapedKeyOfVersion(key[0] == PastTable ? key[..^sizeof(ulong)] : key);
}
