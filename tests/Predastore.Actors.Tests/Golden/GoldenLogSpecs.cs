using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using Predastore.Testing.Disk;
using Xunit;
using Op = Predastore.Actors.Metadata.Command.OpOneofCase;

namespace Predastore.Actors.Tests.Golden;

/// <summary>Logs of released programs, applied by this one: the rows must be theirs to the last byte, or replicas of two versions drift apart.</summary>
public sealed class GoldenLogSpecs
{
    /// <summary>Field numbers of the commands that the first release knew.</summary>
    private static readonly int[] FirstCommands = [10, 11, 12, 13, 14, 20, 21, 22, 30, 31, 32, 40, 41, 42, 50, 51, 52, 53, 60, 61, 62, 64, 65, 66];

    internal static string Folder => Path.Combine(AppContext.BaseDirectory, "golden");

    internal static IEnumerable<string> Names => Directory.EnumerateFiles(Folder, "*.log.gz", SearchOption.AllDirectories)
        .Select(file => Path.GetRelativePath(Folder, file)).Order(StringComparer.Ordinal);

    public static TheoryData<string> Logs => [.. Names];

    [Theory]
    [MemberData(nameof(Logs))]
    public void Log_of_a_released_program_should_make_the_rows_that_it_made(string name)
    {
        GoldenLog log = GoldenLog.Read(Path.Combine(Folder, name));
        using MetadataStore store = Bench.Open(new MemoryKvFactory(), "/state");
        var random = new Random(1);
        for (int at = 0, count; at < log.Entries.Count; at += count)
        {
            count = Math.Min(random.Next(1, 20), log.Entries.Count - at);
            store.Apply([.. log.Entries.Skip(at).Take(count)]);
        }

        Assert.Equal(Convert.ToHexString(log.Hash), Convert.ToHexString(GoldenLog.HashOf(store)));
    }

    [Theory]
    [MemberData(nameof(Logs))]
    public void Log_should_make_the_same_rows_and_results_in_the_pipeline(string name)
    {
        GoldenLog log = GoldenLog.Read(Path.Combine(Folder, name));
        using MetadataStore serial = Bench.Open(new MemoryKvFactory(), "/state"), staged = Bench.Open(new MemoryKvFactory(), "/state");

        List<CommandResult> results = new RandomStages(staged, new Random(name.Length)).Apply(log.Entries);

        Assert.Equal(Convert.ToHexString(log.Hash), Convert.ToHexString(GoldenLog.HashOf(staged)));
        Assert.Equal(serial.Apply(log.Entries).Select(result => result.Code), results.Select(result => result.Code));
    }

    /// <summary>A command without a golden log could change its meaning unnoticed.</summary>
    [Fact]
    public void Logs_of_the_first_release_should_have_every_command_that_it_knew()
        => Assert.Equal(FirstCommands, Applied("efac825", "*.log.gz").Select(op => (int)op).Order());

    [Fact]
    public void Log_of_a_real_cluster_should_have_every_command_of_level_4()
    {
        Op[] added =
        [
            Op.VerifyMove, Op.ShareTarget, Op.ChangeHistory, Op.MarkRollback, Op.RecordClock, Op.SetDefinition, Op.ChangeRewind,
            Op.RenameKey,
        ];
        Assert.Empty(added.Except(Applied("", "formed.log.gz")));
    }

    [Fact]
    public void Logs_should_have_every_command_that_this_program_knows()
    {
        HashSet<Op> applied = [Op.None];
        foreach (string file in Directory.EnumerateFiles(Folder, "*.log.gz", SearchOption.AllDirectories))
        {
            applied.UnionWith(GoldenLog.Read(file).Entries.Select(entry => Command.Parser.ParseFrom(entry.Data.Span).OpCase));
        }

        Assert.Empty(Enum.GetValues<Op>().Except(applied));
    }

    /// <summary>Levels 1 to 4 were released with a log for each command, but not for each field.</summary>
    [Fact]
    [Trait("Tier", "Full")]
    public void Logs_should_have_every_field_value_and_document_from_level_5_on()
    {
        (string, string)[] missing = [.. CommandLevelListSpecs.Listed.Where(one => one.Value >= 5).Select(one => one.Key)
            .Except(Accepted("", "*.log.gz").SelectMany(NamesIn))];

        Assert.True(missing.Length == 0, $"No accepted command of a golden log has: {string.Join(' ', missing)}");
    }

    // The names are those of command-levels.txt.
    private static IEnumerable<(string Owner, string Name)> NamesIn(IMessage message)
    {
        IMessage empty = message.Descriptor.Parser.ParseFrom([]);
        return message.Descriptor.Fields.InDeclarationOrder().SelectMany(field =>
        {
            object? value = field.Accessor.GetValue(message);
            bool isSet = field.HasPresence ? field.Accessor.HasValue(message) : !Equals(value, field.Accessor.GetValue(empty));
            if (isSet)
                return NamesIn(field, value).Append((message.Descriptor.Name, field.Name));

            // The first value of an enum is never written.
            return field.HasPresence ? [] : NamesIn(field, value);
        });
    }

    private static IEnumerable<(string, string)> NamesIn(FieldDescriptor field, object? value) => value switch
    {
        IMessage message => NamesIn(message),
        IDictionary map => map.Keys.OfType<string>().Select(name => field.ContainingType == IdentityRow.Descriptor
            ? (CommandLevelListSpecs.IdentityDocument, name)
            : (CommandLevelListSpecs.BucketDocument, name)),
        IList items => items.Cast<object>().SelectMany(item => NamesIn(field, item)),
        Enum => [(field.EnumType.Name, field.EnumType.FindValueByNumber((int)value)?.Name ?? "")],
        _ => [],
    };

    private static HashSet<Op> Applied(string release, string pattern)
        => [.. Accepted(release, pattern).Select(command => command.OpCase)];

    private static IEnumerable<Command> Accepted(string release, string pattern)
    {
        foreach (string file in Directory.EnumerateFiles(Path.Combine(Folder, release), pattern, SearchOption.AllDirectories))
        {
            using MetadataStore store = Bench.Open(new MemoryKvFactory(), "/state");
            foreach (MetadataEntry entry in GoldenLog.Read(file).Entries)
                if (store.Apply([entry])[0].Code == ResultCode.ResultOk && !entry.Data.IsEmpty)
                    yield return Command.Parser.ParseFrom(entry.Data.Span);
        }
    }
}
