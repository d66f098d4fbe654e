using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of remotes, migrations, and the version ids that other stores have issued.</content>
public static partial class KeySchema
{
    internal const byte ForeignIdTable = 0x26;
    internal const byte TombstoneTable = 0x27;
    internal const byte RemoteTable = 0x80;
    internal const byte MigrationTable = 0x81;
    internal const byte ReconciledTable = 0x82;
    internal const byte PendingDataTable = 0x83;
    internal const byte PendingHeadersTable = 0x84;
    internal const byte MigrationNoteTable = 0x85;
    internal const byte VerifiedTable = 0x86;
    internal const byte ProofTable = 0x87;

    internal static byte[] ForeignId(ulong bucketId, string key, string id)
        => OfKey(ForeignIdTable, bucketId, key, Encoding.UTF8.GetBytes(id));

    // Without an id it is the prefix of the key's tombstones, and itself says that the key was probed.
    internal static byte[] Tombstone(ulong bucketId, string key, string id = "")
        => OfKey(TombstoneTable, bucketId, key, Encoding.UTF8.GetBytes(id));

    internal static byte[] Remote(string name) => [RemoteTable, .. Encoding.UTF8.GetBytes(name)];

    internal static byte[] Migration(ulong bucketId) => OfBucket(MigrationTable, bucketId);

    // A range is stored under its end, so that one forward seek finds the range of a key.
    internal static byte[] Reconciled(ulong bucketId, ReadOnlySpan<byte> end) => InBucket(ReconciledTable, bucketId, end);

    internal static byte[] PendingFetch(byte table, VersionRow row)
    {
        Span<byte> inverted = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(inverted, ~row.Position.Index);
        return OfKey(table, row.BucketId, row.Key, inverted);
    }

    internal static byte[] PendingFetchesOf(byte table, ulong bucketId, string key) => OfKey(table, bucketId, key, []);

    /// <summary>The key of the pending fetch of a version; null if it needs nothing from the source.</summary>
    internal static byte[]? PendingFetch(VersionRow row) => row switch
    {
        { Remote: not null } => PendingFetch(PendingDataTable, row),
        { Headers: HeadersRead.HeadersBeforeCut } => PendingFetch(PendingHeadersTable, row),
        _ => null,
    };

    // The value is one byte, the CopyProof of the version's copy.
    internal static byte[] Proof(VersionRow row) => PendingFetch(ProofTable, row);

    internal static (string Key, Position Position) VersionOfPendingFetch(ReadOnlySpan<byte> key) => (
        Unescape(key[BucketBytes..^(sizeof(ulong) + TerminatorBytes)]),
        Stamp.At(~BinaryPrimitives.ReadUInt64BigEndian(key[^sizeof(ulong)..])));

    internal static byte[] MigrationNote(ulong bucketId, NoteKind kind, string key, string id)
        => OfKey(MigrationNoteTable, bucketId, key, [(byte)kind, .. Encoding.UTF8.GetBytes(id)]);

    // The value is the pass that has counted the key.
    internal static byte[] Verified(ulong bucketId, string key, VerifyStage stage)
        => OfKey(VerifiedTable, bucketId, key, [(byte)stage]);

    /// <summary>Prefix of a bucket's rows in a table.</summary>
    internal static byte[] OfBucket(byte table, ulong bucketId) => InBucket(table, bucketId, []);
}
