using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Keeps the parsed form of the rows that every write checks. A row is found by the identity of its bytes, which
/// <see cref="HotRowsKv"/> keeps until the row changes, so it is never stale. Callers must not change a row. Not thread-safe.
/// </summary>
internal sealed class ParsedRows
{
    private const int Slots = 4096;

    // Clients choose the size of a bucket's row, and each prefetch thread has its own copies.
    private static readonly int BytesMax = MachineLimits.Current.Scaled(HotRowsKv.FullBytes / 4);

    private readonly (byte[]? Value, object Row)[] _slots = new (byte[]?, object)[Slots];
    private int _bytes;

    public T? Of<T>(byte[]? value, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        if (value is null)
            return null;
        ref (byte[]? Value, object Row) slot = ref _slots[(uint)RuntimeHelpers.GetHashCode(value) % Slots];
        if (slot.Value != value || slot.Row is not T)
        {
            T row = parser.ParseFrom(value);
            _bytes += value.Length - (slot.Value?.Length ?? 0);
            if (_bytes > BytesMax)
            {
                Array.Clear(_slots);
                _bytes = value.Length;
            }

            slot = (value, row);
        }

        return (T)slot.Row;
    }
}
