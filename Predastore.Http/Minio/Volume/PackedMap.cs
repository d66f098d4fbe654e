using System.Text;
using MessagePack;

namespace Predastore.Http.Minio.Volume;

/// <summary>A MessagePack map with string keys. Members throw <see cref="InvalidDataException"/>.</summary>
internal sealed class PackedMap
{
    public const int DepthMax = 8;

    /// <summary>In one value and all that it contains. A value of one byte can take a hundred bytes of memory.</summary>
    public const int ValuesMax = 1 << 20;

    private readonly Dictionary<string, object?> _fields = [];

    public IEnumerable<string> Names => _fields.Keys;

    public static PackedMap Parse(ReadOnlyMemory<byte> bytes) => As<PackedMap>(Take(ref bytes));

    /// <summary>
    /// Removes the first value from the bytes. It is a long, a bool, a list, a map, or the memory of a string or binary value.
    /// All other types are null.
    /// </summary>
    public static object? Take(ref ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var reader = new MessagePackReader(bytes);
            int valuesLeft = ValuesMax;
            object? value = Read(ref reader, 0, ref valuesLeft);
            bytes = bytes[(int)reader.BytesConsumed..];
            return value;
        }
        catch (Exception error)
            when (error is MessagePackSerializationException or EndOfStreamException or OverflowException or ArgumentException)
        {
            throw new InvalidDataException("it is not valid MessagePack", error);
        }
    }

    public static T As<T>(object? value, string name = "a value")
        => value is T typed ? typed : throw new InvalidDataException($"{name} is missing, or has an unexpected type");

    public bool IsTrue(string name) => _fields.GetValueOrDefault(name) is true;

    public long Number(string name) => As<long>(_fields.GetValueOrDefault(name), name);

    /// <summary>Empty if the field is absent, as in the following methods.</summary>
    public ReadOnlyMemory<byte> Bytes(string name) => Optional(name, ReadOnlyMemory<byte>.Empty);

    public PackedMap Map(string name) => Optional(name, new PackedMap());

    public long[] Numbers(string name) => [.. Optional<List<object?>>(name, []).Select(item => As<long>(item, name))];

    public ReadOnlyMemory<byte>[] Binaries(string name)
        => [.. Optional<List<object?>>(name, []).Select(item => item is null ? default : As<ReadOnlyMemory<byte>>(item, name))];

    public PackedMap[] Maps(string name) => [.. Optional<List<object?>>(name, []).Select(item => As<PackedMap>(item, name))];

    /// <summary>The fields as HTTP headers: names in lower case, and one character for each byte of a value.</summary>
    public Dictionary<string, string> ToHeaders()
    {
        Dictionary<string, string> headers = [];
        foreach (string name in Names.Order(StringComparer.Ordinal))
            headers[name.ToLowerInvariant()] = Encoding.Latin1.GetString(Bytes(name).Span);
        return headers;
    }

    private T Optional<T>(string name, T absent) => _fields.GetValueOrDefault(name) is { } value ? As<T>(value, name) : absent;

    private static object? Read(ref MessagePackReader reader, int depth, ref int valuesLeft)
    {
        if (depth > DepthMax)
            throw new InvalidDataException("its values are nested too deeply");
        if (--valuesLeft < 0)
            throw new InvalidDataException("it has too many values");
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Integer:
                return reader.ReadInt64();
            case MessagePackType.Boolean:
                return reader.ReadBoolean();
            case MessagePackType.String:
                return new ReadOnlyMemory<byte>(reader.ReadRaw(reader.ReadStringHeader()));
            case MessagePackType.Binary:
                return new ReadOnlyMemory<byte>(reader.ReadRaw(reader.ReadBinHeader()));
            case MessagePackType.Array:
                List<object?> items = [];
                for (int left = reader.ReadArrayHeader(); left > 0; left--)
                    items.Add(Read(ref reader, depth + 1, ref valuesLeft));
                return items;
            case MessagePackType.Map:
                var map = new PackedMap();
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    ReadOnlyMemory<byte> name = As<ReadOnlyMemory<byte>>(Read(ref reader, depth + 1, ref valuesLeft));
                    map._fields[Encoding.UTF8.GetString(name.Span)] = Read(ref reader, depth + 1, ref valuesLeft);
                }

                return map;
            default:
                reader.Skip();
                return null;
        }
    }
}
