using System.Collections;
using CsCheck;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Predastore.Actors.Tests.Fuzz;

/// <summary>Clears one field of a message at any depth, or gives it a troublesome value. The message still parses.</summary>
internal sealed record FieldEdit(int Place, int Value)
{
    public static readonly Gen<FieldEdit> Any = Gen.Select(
        Gen.Int[0, 100_000], Gen.Int[0, 100_000], (place, value) => new FieldEdit(place, value));

    private static readonly long[] Numbers = [1, 2, 3, 4, 5, 99, -1, int.MaxValue, long.MaxValue, long.MinValue];
    private static readonly string[] Texts = ["", "a", "plain", "/", "\0", "a\0b", "\r\n", "\U0001F600", new('x', 2000)];

    public static T Apply<T>(T message, IEnumerable<FieldEdit> edits)
        where T : IMessage<T>
    {
        T copy = message.Clone();
        foreach (FieldEdit edit in edits)
        {
            (IMessage Owner, FieldDescriptor Field)[] fields = [.. FieldsOf(copy)];
            (IMessage owner, FieldDescriptor field) = fields[edit.Place % fields.Length];
            edit.Change(owner, field);
        }

        return copy;
    }

    private static IEnumerable<(IMessage, FieldDescriptor)> FieldsOf(IMessage message)
        => message.Descriptor.Fields.InFieldNumberOrder().SelectMany(field => (field.Accessor.GetValue(message) switch
        {
            IMessage inner => FieldsOf(inner),
            IList list => list.OfType<IMessage>().SelectMany(FieldsOf),
            _ => [],
        }).Prepend((message, field)));

    private void Change(IMessage owner, FieldDescriptor field)
    {
        if (Value % 4 == 0 || field.IsMap)
            field.Accessor.Clear(owner);
        else if (field.IsRepeated && field.Accessor.GetValue(owner) is IList list)
            list.Add(list.Count > 0 && Value % 4 == 1 ? list[0] : ValueOf(field));
        else
            field.Accessor.SetValue(owner, ValueOf(field));
    }

    private object ValueOf(FieldDescriptor field)
    {
        (long number, string text) = (Numbers[Value / 4 % Numbers.Length], Texts[Value / 4 % Texts.Length]);
        return field.FieldType switch
        {
            FieldType.Message => field.MessageType.Parser.ParseFrom(ByteString.Empty),
            FieldType.String => text,
            FieldType.Bytes => ByteString.CopyFromUtf8(text),
            FieldType.Bool => true,
            FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, unchecked((int)number)),
            FieldType.Int32 or FieldType.SInt32 or FieldType.SFixed32 => unchecked((int)number),
            FieldType.UInt32 or FieldType.Fixed32 => unchecked((uint)number),
            FieldType.UInt64 or FieldType.Fixed64 => unchecked((ulong)number),
            _ => (object)number,
        };
    }
}
