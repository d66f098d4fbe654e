using System.Collections;
using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>
/// Walks all that a command can hold against <c>command-levels.txt</c>. A field with too low a level would reach an old replica,
/// which would halt on it, or store other rows than the rest.
/// </summary>
public sealed class CommandLevelListSpecs
{
    internal const string BucketDocument = "bucket-document", IdentityDocument = "identity-document";

    internal static readonly Dictionary<(string Owner, string Name), uint> Listed = File
        .ReadLines(Path.Combine(AppContext.BaseDirectory, "Metadata", "command-levels.txt"))
        .Where(line => line.Length > 0 && line[0] != '#').Select(line => line.Split(' '))
        .SelectMany(words => words[2..].Select(name => ((words[0], name), uint.Parse(words[1], CultureInfo.InvariantCulture))))
        .ToDictionary();

    [Fact]
    public void List_should_have_exactly_the_fields_values_and_documents_that_exist()
    {
        FieldDescriptor[] fields = [.. Paths(Command.Descriptor, []).Select(path => path[^1])];
        HashSet<(string, string)> all =
        [
            .. fields.Select(field => (field.ContainingType.Name, field.Name)),
            .. fields.Where(field => field.FieldType == FieldType.Enum).SelectMany(field => field.EnumType.Values)
                .Select(value => (value.EnumDescriptor.Name, value.Name)),
            .. DocumentLevels.Buckets.Keys.Select(name => (BucketDocument, name)),
            .. DocumentLevels.Identities.Keys.Select(name => (IdentityDocument, name)),
        ];

        Assert.Empty(all.Except(Listed.Keys));
        Assert.Empty(Listed.Keys.Except(all));
        Assert.Equal(FeatureLevels.Max, Listed.Values.Max());
    }

    [Fact]
    public void Command_should_need_the_listed_level_of_each_field_value_and_document()
    {
        List<string> wrong = [];
        foreach (FieldDescriptor[] path in Paths(Command.Descriptor, []))
        {
            foreach ((object value, uint level) in ValuesOf(path[^1]))
            {
                uint expected = path.Select(field => Listed[(field.ContainingType.Name, field.Name)]).Append(level).Max();
                Command command = With(path, value);

                // The raise to a level is the first command of that level.
                if (command.RaiseLevel is { } raise)
                    raise.Level = expected;
                if (CommandLevel.Of(command) is var found && found != expected)
                    wrong.Add($"{string.Join('.', path.Select(field => field.Name))} = {value}: {found}, not {expected}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public void Command_or_document_that_nobody_listed_should_get_no_level()
    {
        var row = new IdentityRow { Documents = { ["replication"] = ByteString.Empty } };
        Command[] commands =
        [
            new(),
            new() { UpdateBucket = new UpdateBucket { PutDocuments = { row.Documents } } },
            new() { CreateBucket = new CreateBucket { Documents = { row.Documents } } },
            new() { ChangeIdentities = new ChangeIdentities { Puts = { row } } },
        ];

        Assert.All(commands, command => Assert.Throws<ArgumentException>(() => CommandLevel.Of(command)));
    }

    [Fact]
    public void Audit_row_should_not_lower_the_level_of_its_command()
        => Assert.Equal(3u, CommandLevel.Of(new Command { RaiseLevel = new RaiseLevel { Level = 3 }, Audit = new AuditRow() }));

    [Theory]
    [InlineData(IdentityType.IdentityUser, 2u)]
    [InlineData(IdentityType.IdentityRole, 2u)]
    [InlineData(IdentityType.IdentityKey, 3u)]
    [InlineData(IdentityType.IdentitySettings, 3u)]
    public void End_of_sessions_should_need_the_level_at_which_gates_heed_it(IdentityType kind, uint level)
    {
        var change = new ChangeIdentities { Puts = { new IdentityRow { Kind = kind, SessionsFromMs = 1 } } };

        Assert.Equal(level, CommandLevel.Of(new Command { ChangeIdentities = change }));
    }

    private static IEnumerable<FieldDescriptor[]> Paths(MessageDescriptor message, FieldDescriptor[] above)
        => message.Fields.InDeclarationOrder().SelectMany(field => field is { FieldType: FieldType.Message, IsMap: false }
            ? Paths(field.MessageType, [.. above, field]).Prepend([.. above, field])
            : [[.. above, field]]);

    private static IEnumerable<(object Value, uint Level)> ValuesOf(FieldDescriptor field) => field switch
    {
        { IsMap: true, Name: "minio_settings" } => [("x", FeatureLevels.Min)],
        { IsMap: true } => Listed
            .Where(one => one.Key.Owner == (field.ContainingType == IdentityRow.Descriptor ? IdentityDocument : BucketDocument))
            .Select(one => ((object)one.Key.Name, one.Value)),
        { FieldType: FieldType.Enum } => field.EnumType.Values
            .Select(value => (Enum.ToObject(field.EnumType.ClrType, value.Number), Listed[(field.EnumType.Name, value.Name)])),
        _ => [(Some(field), FeatureLevels.Min)],
    };

    private static object Some(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => field.MessageType.Parser.ParseFrom([]),
        FieldType.String => "x",
        FieldType.Bytes => ByteString.CopyFrom(1),
        FieldType.Bool => true,
        FieldType.UInt32 or FieldType.Fixed32 => 1u,
        FieldType.UInt64 or FieldType.Fixed64 => 1ul,
        FieldType.Int64 => 1L,
        _ => throw new NotSupportedException($"this test has no value for {field.FullName}"),
    };

    // A command that has this one value. For the fields beside the operation it has one of level 1.
    private static Command With(FieldDescriptor[] path, object last)
    {
        var command = new Command { DeleteBucket = new DeleteBucket() };
        IMessage at = command;
        foreach (FieldDescriptor field in path)
        {
            object value = field == path[^1] ? last : Some(field);
            if (field.IsMap)
                ((IDictionary)field.Accessor.GetValue(at)).Add(value, Some(field.MessageType.Fields[2]));
            else if (field.IsRepeated)
                ((IList)field.Accessor.GetValue(at)).Add(value);
            else
                field.Accessor.SetValue(at, value);
            at = value as IMessage ?? at;
        }

        return command;
    }
}
