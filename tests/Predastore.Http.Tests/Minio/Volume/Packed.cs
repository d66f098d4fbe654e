using System.Buffers.Binary;
using System.Collections;
using System.Text;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>A MessagePack map.</summary>
internal sealed class Fields : Dictionary<string, object?>
{
    public Fields Map(string name) => this.GetValueOrDefault(name) as Fields ?? [];

    public long[] Numbers(string name) => [.. (this.GetValueOrDefault(name) as IEnumerable ?? Array.Empty<long>()).Cast<long>()];
}

/// <summary>MessagePack without the product's library. It writes the widest form of each type, and reads all forms.</summary>
internal static class Packed
{
    public static byte[] Write(params IEnumerable<object?> values)
    {
        using var output = new MemoryStream();
        foreach (object? value in values)
            Write(output, value);
        return output.ToArray();
    }

    /// <summary>Strings and binary values become byte arrays. Floating-point numbers and extensions become null.</summary>
    public static object? Read(Stream input)
    {
        int code = Take(1)[0];
        return code switch
        {
            < 0x80 or >= 0xe0 => (long)(sbyte)code,
            < 0x90 => Map(code & 15),
            < 0xa0 => List(code & 15),
            < 0xc0 => Take(code & 31),
            0xc0 => null,
            0xc1 => throw new FormatException("This code is never used."),
            0xc2 or 0xc3 => code == 0xc3,
            <= 0xc6 => Take(Number(1 << (code - 0xc4))),
            <= 0xc9 => Skip(Number(1 << (code - 0xc7)) + 1),
            <= 0xcb => Skip(4 << (code - 0xca)),
            <= 0xcf => Number(1 << (code - 0xcc)),
            <= 0xd3 => Signed(1 << (code - 0xd0)),
            <= 0xd8 => Skip((1 << (code - 0xd4)) + 1),
            <= 0xdb => Take(Number(1 << (code - 0xd9))),
            <= 0xdd => List(Number(2 << (code - 0xdc))),
            _ => Map(Number(2 << (code - 0xde))),
        };

        byte[] Take(long count)
        {
            byte[] bytes = count <= input.Length - input.Position ? new byte[count] : throw new EndOfStreamException();
            input.ReadExactly(bytes);
            return bytes;
        }

        object? Skip(long count)
        {
            _ = Take(count);
            return null;
        }

        long Number(int bytes) => Take(bytes).Aggregate(0L, (number, next) => (number << 8) | next);

        long Signed(int bytes) => Number(bytes) << (64 - (8 * bytes)) >> (64 - (8 * bytes));

        List<object?> List(long count) => [.. Enumerable.Range(0, (int)count).Select(_ => Read(input))];

        Fields Map(long count)
        {
            Fields map = [];
            for (; count > 0; count--)
                map[Encoding.UTF8.GetString((byte[])Read(input)!)] = Read(input);
            return map;
        }
    }

    private static void Write(Stream output, object? value)
    {
        switch (value)
        {
            case null or bool:
                output.WriteByte(value switch { null => 0xc0, false => 0xc2, _ => 0xc3 });
                break;
            case int or long:
                Head(0xd3, value as long? ?? (int)value, 8);
                break;
            case string or byte[]:
                byte[] bytes = value as byte[] ?? Encoding.UTF8.GetBytes((string)value);
                Head(value is string ? 0xdb : 0xc6, bytes.Length, 4);
                output.Write(bytes);
                break;
            case Fields map:
                Head(0xdf, map.Count, 4);
                output.Write(Write(map.SelectMany(field => new[] { field.Key, field.Value })));
                break;
            default:
                Head(0xdd, ((ICollection)value).Count, 4);
                output.Write(Write(((ICollection)value).Cast<object?>()));
                break;
        }

        void Head(int code, long number, int size)
        {
            Span<byte> all = stackalloc byte[8];
            BinaryPrimitives.WriteInt64BigEndian(all, number);
            output.WriteByte((byte)code);
            output.Write(all[^size..]);
        }
    }
}
