using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Keeps the parsed form of the small rows that every write checks. A row is found by the identity of its bytes, which
/// <see cref="HotRowsKv"/> keeps until the row changes, so it is never stale. Callers must not change a row. Not thread-safe.
/// </summary>
internal sealed class ParsedRows
{
    private const int Slots = 4096;

    private readonly (byte[] Value, object Row)[] _slots = new (byte[], object)[Slots];

    public T? Of<T>(byte[]? value, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        if (value is null)
            return null;
        ref (byte[] Value, object Row) slot = ref _slots[(uint)RuntimeHelpers.GetHashCode(value) % Slots];
        if (slot.Value != value || slot.Row is not T)
            slot = (value, parser.ParseFrom(value));
        return (T)slot.Row;
    }
}
