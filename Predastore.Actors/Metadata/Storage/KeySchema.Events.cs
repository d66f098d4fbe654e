using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of events and their targets.</content>
public static partial class KeySchema
{
    internal const byte TargetTable = 0x70;
    internal const byte OutboxTable = 0x71;
    internal const byte EventTable = 0x72;
    internal const byte AlertTargetTable = 0x78;

    /// <summary>Key of a target of events.</summary>
    public static byte[] Target(string name) => [TargetTable, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>Key of a target of alerts.</summary>
    public static byte[] AlertTarget(string name) => [AlertTargetTable, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>Key of a target's outbox.</summary>
    public static byte[] Outbox(string target) => [OutboxTable, .. Encoding.UTF8.GetBytes(target)];

    /// <summary>Key of an event in an outbox.</summary>
    public static byte[] Event(string target, ulong number)
    {
        Span<byte> digits = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(digits, number);
        return [EventTable, .. Encoding.UTF8.GetBytes(target), 0, .. digits];
    }
}
