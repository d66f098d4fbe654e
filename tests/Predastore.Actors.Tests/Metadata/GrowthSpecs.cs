using Google.Protobuf;
using Google.Protobuf.Reflection;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Golden;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Op = Predastore.Actors.Metadata.Command.OpOneofCase;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Runs every kind of command and query on top of the <see cref="Ballast"/>, against the limits of the meter.</summary>
public sealed class GrowthSpecs
{
    // These still read a whole table in one command. Add nothing here.
    private static readonly string[] Unbounded = [];

    [Fact]
    public void Commands_of_the_golden_logs_should_stay_within_the_limits_in_a_large_store()
    {
        using var meter = new WorkMeter();
        (SortedSet<string> unbounded, HashSet<Op> accepted) = (new(StringComparer.Ordinal), [Op.None, Op.InitCluster]);
        foreach ((MetadataStore store, MetadataEntry entry, Command command) in Samples())
        {
            (WorkMeter.Work work, ResultCode code) = meter.Try(command, entry.Index, Ballast.Under(store));
            if (!work.IsBounded)
                unbounded.Add(KindOf(command));
            if (code == ResultCode.ResultOk)
                accepted.Add(command.OpCase);
        }

        Assert.Equal("", string.Join(", ", Enum.GetValues<Op>().Except(accepted)));
        Assert.True(unbounded.SequenceEqual(Unbounded), string.Join(", ", unbounded));
    }

    [Theory]
    [InlineData("b", "me")]
    [InlineData(Ballast.FullBucket, Ballast.Owner)]
    [InlineData("", "")]
    public void Queries_should_stay_within_the_limits_in_a_large_store(string bucket, string owner)
    {
        using MetadataStore store = Bench.Open(new MemoryKvFactory(), "/state");
        store.Apply(GoldenLog.Read(Path.Combine(GoldenLogSpecs.Folder, "level-7", "dropped-backlog-east.log.gz")).Entries);
        using var meter = new WorkMeter();
        IKvView rows = Ballast.Under(store);
        var values = new Dictionary<string, object>
        {
            ["bucket"] = bucket, ["owner"] = owner, ["account"] = owner, ["delimiter"] = "/", ["limit"] = 1000u,
        };

        IEnumerable<IMessage> unbounded = Variants(Query.Descriptor, values)
            .Where(query => !meter.Ask((Query)query, rows).IsBounded);

        Assert.Equal("", string.Join(", ", unbounded));
    }

    // One message for each case of its oneof, or for each of its flags.
    private static IEnumerable<IMessage> Variants(MessageDescriptor type, Dictionary<string, object> values)
    {
        if (type.RealOneofCount > 0)
        {
            return type.Oneofs[0].Fields.Where(field => field.FieldType == FieldType.Message)
                .SelectMany(field => Variants(field.MessageType, values), With);
        }

        return type.Fields.InDeclarationOrder().Where(field => field is { FieldType: FieldType.Bool, IsRepeated: false })
            .Select(field => With(field, true)).Append(With(null, null));

        IMessage With(FieldDescriptor? chosen, object? choice)
        {
            IMessage message = type.Parser.ParseFrom([]);
            foreach (FieldDescriptor field in type.Fields.InDeclarationOrder())
            {
                object? old = field.Accessor.GetValue(message);
                object? value = old is IdentityType ? IdentityType.IdentityUser : values.GetValueOrDefault(field.Name);
                if (value is not null && value.GetType() == old?.GetType())
                    field.Accessor.SetValue(message, value);
            }

            chosen?.Accessor.SetValue(message, choice);
            return message;
        }
    }

    // The first two commands of each kind in each log, with the store as it was before them.
    private static IEnumerable<(MetadataStore, MetadataEntry, Command)> Samples()
    {
        foreach (string name in GoldenLogSpecs.Names)
        {
            using MetadataStore store = Bench.Open(new MemoryKvFactory(), "/state");
            Dictionary<string, int> seen = [];
            foreach (MetadataEntry entry in GoldenLog.Read(Path.Combine(GoldenLogSpecs.Folder, name)).Entries)
            {
                Command command = Command.Parser.ParseFrom(entry.Data.Span);
                string kind = KindOf(command);
                if (kind.Length > 0 && HasTimestamps(store) && (seen[kind] = seen.GetValueOrDefault(kind) + 1) <= 2)
                    yield return (store, entry, command);
                store.Apply([entry]);
            }
        }
    }

    // Only those rows are valid at the newest level as they are.
    private static bool HasTimestamps(MetadataStore store)
    {
        using IKvView view = store.View();
        return new MetadataReader(view).Counters().Origin != 0;
    }

    private static string KindOf(IMessage? message)
        => message?.Descriptor is { RealOneofCount: > 0, Oneofs: [var oneof, ..] }
            && oneof.Accessor.GetCaseFieldDescriptor(message) is { } field
            ? $"{field.Name} {KindOf(field.Accessor.GetValue(message) as IMessage)}".TrimEnd()
            : "";
}
