using System.Buffers.Binary;
using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>Positions in the rewind log.</content>
public sealed partial class ListPast
{
    /// <summary>The value of <see cref="After"/> that starts the page at a change number.</summary>
    public static ByteString CursorAt(ulong change)
    {
        Span<byte> cursor = stackalloc byte[sizeof(ulong) + sizeof(uint)];
        cursor.Fill(byte.MaxValue);
        BinaryPrimitives.WriteUInt64BigEndian(cursor, change);
        return ByteString.CopyFrom(cursor);
    }
}
