using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of identities.</content>
public static partial class KeySchema
{
    /// <summary>Audit rows that are kept of those that were written at feature level 2.</summary>
    public const uint AuditRowsMax = 10_000;

    /// <summary>Audit rows that are kept of each <see cref="AuditKind"/>.</summary>
    public const uint AuditRowsOfKindMax = 100_000;

    internal const byte IdentityTable = 0x60;
    internal const byte IdentityNameTable = 0x61;
    internal const byte AccountChangedTable = 0x62;
    internal const byte AuditTable = 0x63;

    /// <summary>The row that tells of the last change of any identity.</summary>
    public static byte[] Identities { get; } = [MetaTable, 5];

    /// <summary>Key of an identity.</summary>
    public static byte[] Identity(IdentityType kind, string id) => [IdentityTable, (byte)kind, .. Encoding.UTF8.GetBytes(id)];

    /// <summary>Key that finds the id of a name. With the start of a name, the prefix of all names that begin so.</summary>
    public static byte[] IdentityByName(string account, IdentityType kind, string folded)
        => [IdentityNameTable, .. Encoding.UTF8.GetBytes(account), 0, (byte)kind, .. Encoding.UTF8.GetBytes(folded)];

    /// <summary>Key of the log index at which an account last changed.</summary>
    public static byte[] AccountChanged(string account) => [AccountChangedTable, .. Encoding.UTF8.GetBytes(account)];

    /// <summary>Key of an audit row: the oldest row gives its place to the newest.</summary>
    public static byte[] Audit(ulong number)
    {
        byte[] key = new byte[5];
        key[0] = AuditTable;
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(1), (uint)(number % AuditRowsMax));
        return key;
    }

    /// <summary>Key of the n-th audit row of a kind, from 1: the oldest row of the kind gives its place to the newest.</summary>
    public static byte[] Audit(AuditKind kind, ulong nth)
    {
        byte[] key = [AuditTable, (byte)kind, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(2), (uint)(nth % AuditRowsOfKindMax));
        return key;
    }

    /// <summary>Key of how many audit rows of a kind were ever written.</summary>
    public static byte[] AuditCount(AuditKind kind) => [AuditTable, (byte)kind];
}
