using System.Buffers.Binary;
using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>Positions in the rewind log.</content>
public sealed partial class ListPast
{
    /// <summary>The value of <see cref="After"/> that starts the page at a change number, or at one of its rows.</summary>
    public static ByteString CursorAt(ulong change, uint number = uint.MaxValue)
    {
        Span<byte> cursor = stackalloc byte[sizeof(ulong) + sizeof(uint)];
        BinaryPrimitives.WriteUInt64BigEndian(cursor, change);
        BinaryPrimitives.WriteUInt32BigEndian(cursor[sizeof(ulong)..], number);
        return ByteString.CopyFrom(cursor);
    }
}
