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
    private const int TriesMax = 10;

    [Fact]
    public void Commands_of_the_golden_logs_should_stay_within_the_limits_in_a_large_store()
    {
        using var meter = new WorkMeter();
        using IOrderedKv ballast = Ballast.Create();
        using IKvView below = ballast.View();
        SortedSet<string> unbounded = new(StringComparer.Ordinal);
        HashSet<Op> tried = [Op.None], accepted = [], acceptedAlone = [];
        foreach ((MetadataStore store, MetadataEntry entry, Command command) in Samples(acceptedAlone))
        {
            tried.Add(command.OpCase);

            // What the raise to a released level does cannot change.
            if (command.RaiseLevel?.Level < Feature.StoreTasks
                || (unbounded.Contains(KindOf(command)) && accepted.Contains(command.OpCase)))
                continue;
            command.OpenSession?.LevelMax = FeatureLevels.Max;
            command.RegisterStorage?.LevelMax = FeatureLevels.Max;
            var rows = new KvOverlay(below);
            uint level = command.RaiseLevel is { } raise ? raise.Level - 1 : FeatureLevels.Max;
            foreach ((byte[] key, byte[]? value) in Ballast.RowsOf(store, level).Operations)
                rows.Set(key, value);
            (WorkMeter.Work work, ResultCode code) = meter.Try(command, entry.Index, rows);
            if (!work.IsBounded)
                unbounded.Add(KindOf(command));
            if (code == ResultCode.ResultOk)
                accepted.Add(command.OpCase);
        }

        Assert.Multiple(
            () => Assert.Empty(Enum.GetValues<Op>().Except(tried)),
            () => Assert.Empty(acceptedAlone.Except(accepted)),
            () => Assert.True(unbounded.Count == 0, string.Join(", ", unbounded)));
    }

    [Fact]
    public void Queries_should_stay_within_the_limits_in_a_large_store()
    {
        using MetadataStore primary = Bench.Open(new MemoryKvFactory(), "/state");
        primary.Apply(GoldenLog.Read(Path.Combine(GoldenLogSpecs.Folder, "level-7", "dropped-backlog-east.log.gz")).Entries);
        using IOrderedKv database = Ballast.Create();
        database.Write(Ballast.RowsOf(primary, FeatureLevels.Max), sync: false);
        using IKvView rows = database.View();
        using var meter = new WorkMeter();
        (string Bucket, string Owner)[] subjects = [(Ballast.FullBucket, Ballast.Owner), ("none", "nobody"), ("", "")];

        IMessage[] unbounded = [.. subjects.SelectMany(subject => Variants(Query.Descriptor, new()
        {
            ["bucket"] = subject.Bucket,
            ["owner"] = subject.Owner,
            ["account"] = subject.Owner,
            ["delimiter"] = "/",
            ["limit"] = (uint)int.MaxValue,
        })).Where(query => !meter.Ask((Query)query, rows).IsBounded)];

        Assert.True(unbounded.Length == 0, string.Join<IMessage>(", ", unbounded));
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

    // Of each kind in each log, the commands up to the first accepted one, with the store as it was before them.
    private static IEnumerable<(MetadataStore, MetadataEntry, Command)> Samples(HashSet<Op> accepted)
    {
        foreach (string name in GoldenLogSpecs.Names)
        {
            using MetadataStore store = Bench.Open(new MemoryKvFactory(), "/state");
            Dictionary<string, int> tries = [];
            foreach (MetadataEntry entry in GoldenLog.Read(Path.Combine(GoldenLogSpecs.Folder, name)).Entries)
            {
                Command command = Command.Parser.ParseFrom(entry.Data.Span);
                string kind = KindOf(command);
                if (kind.Length > 0 && (tries[kind] = tries.GetValueOrDefault(kind) + 1) <= TriesMax)
                    yield return (store, entry, command);
                if (store.Apply([entry])[0].Code != ResultCode.ResultOk || kind.Length == 0)
                    continue;
                accepted.Add(command.OpCase);
                tries[kind] = command.RaiseLevel is null ? TriesMax : 0;
            }
        }
    }

    private static string KindOf(IMessage? message)
        => message?.Descriptor is { RealOneofCount: > 0, Oneofs: [var oneof, ..] }
            && oneof.Accessor.GetCaseFieldDescriptor(message) is { } field
            ? $"{field.Name} {KindOf(field.Accessor.GetValue(message) as IMessage)}".TrimEnd()
            : "";
}
