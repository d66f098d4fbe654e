using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A state machine that counts the rows and bytes that each command and query reads and writes.</summary>
internal sealed class WorkMeter : IOrderedKv
{
    /// <summary>The limits of one command or query.</summary>
    public const long RowsMax = 25_000, BytesMax = 8 << 20;

    private readonly IOrderedKv _database = new MemoryKvFactory().Open("/state", new OrderedKvOptions(WriteAheadLog: false));
    private readonly MetadataStore _store;
    private long _rows, _bytes;

    public WorkMeter() => _store = new MetadataStore(this);

    /// <summary>Applies the entries of a log that it lacks, and returns the most work of each kind of command.</summary>
    public Dictionary<string, Work> Replay(List<MetadataEntry> log)
    {
        Dictionary<string, Work> most = [];
        foreach (MetadataEntry entry in log.Skip((int)_store.AppliedIndex))
        {
            Command command = Command.Parser.ParseFrom(entry.Data.Span);
            string kind = $"{command.OpCase} {command.ChangeSite?.StepCase}".TrimEnd();
            (Work work, Work before) = (Measure(() => _store.Apply([entry])), most.GetValueOrDefault(kind));
            most[kind] = new(Math.Max(work.Rows, before.Rows), Math.Max(work.Bytes, before.Bytes));
        }

        return most;
    }

    public Work Ask(Query query) => Measure(() => _store.Answer(query));

    /// <summary>What a query reads of other rows.</summary>
    public Work Ask(Query query, IKvView rows) => Measure(() => new MetadataQueries(new CountingView(rows, Count)).Answer(query));

    /// <summary>What a command, or the next step of its tasks, would read and write of other rows.</summary>
    public (Work Work, ResultCode Code) Try(Command command, ulong index, IKvView rows)
    {
        var writer = new MetadataWriter(new CountingView(rows, Count));
        (Work work, ResultCode code) = Apply(command);
        bool hasTasks = writer.Site() is { Tasks.Count: > 0 };
        return (work.IsBounded && hasTasks ? Apply(Command.ResumeTasks()).Work : work, code);

        (Work Work, ResultCode Code) Apply(Command next)
        {
            (long before, ResultCode result) = (writer.WrittenBytes, default);
            Work read = Measure(() => result = CommandApplier.Apply(writer, next, index++, FeatureLevels.Max).Code);
            return (read with { Bytes = read.Bytes + writer.WrittenBytes - before }, result);
        }
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => Count(key, _database.Get(key));

    public void Write(KvBatch batch, bool sync)
    {
        foreach ((byte[] key, byte[]? value) in batch.Operations)
            Count(key, value);
        _database.Write(batch, sync);
    }

    public void Flush() => _database.Flush();

    public IKvView View() => new CountingView(_database.View(), Count);

    public void Dispose() => _database.Dispose();

    private Work Measure(Action work)
    {
        (_rows, _bytes) = (0, 0);
        work();
        return new(_rows, _bytes);
    }

    private byte[]? Count(ReadOnlySpan<byte> key, byte[]? value)
    {
        Count(key.Length + (value?.Length ?? 0));
        return value;
    }

    private void Count(int bytes) => (_rows, _bytes) = (_rows + 1, _bytes + bytes);

    internal readonly record struct Work(long Rows, long Bytes)
    {
        public bool IsBounded => Rows <= RowsMax && Bytes <= BytesMax;
    }
}
