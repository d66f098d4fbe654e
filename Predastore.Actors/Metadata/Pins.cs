using System.Buffers.Binary;
using Google.Protobuf;

namespace Predastore.Actors.Metadata;

public sealed partial class Pins
{
    /// <summary>The most objects that one session pins. Reads of further objects hold back all newer garbage.</summary>
    public const int ObjectsMax = 4096;

    /// <summary>Shortens a data id, which is a hash. A collision only delays a deletion.</summary>
    public static ulong KeyOf(ByteString id) => BinaryPrimitives.ReadUInt64LittleEndian(id.Span[^sizeof(ulong)..]);
}
