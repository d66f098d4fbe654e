using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Scale.Rack;

/// <summary>The real state machine on RocksDB, without Raft. It counts what it is asked.</summary>
internal sealed class CountedMetadata(string folder) : IMetadata, IDisposable
{
    private readonly MetadataStore _store = new(new RocksKvFactory().Open(folder, new OrderedKvOptions(WriteAheadLog: false)));

    /// <summary>False for a node that has no replica, and so hears of no change.</summary>
    public bool IsLocal { get; set; } = true;

    public MetadataNews? News => IsLocal ? _store.News : null;

    public ulong Index => _store.AppliedIndex;

    /// <summary>Sees every answer before the one who asked does.</summary>
    public Action<QueryResult>? Answered { get; set; }

    public long Queries { get; private set; }

    public long ExtentsChecked { get; private set; }

    public long AnswerBytes { get; private set; }

    /// <summary>Commands that name new places.</summary>
    public long Placings { get; private set; }

    /// <summary>Data rows that were read by their hash.</summary>
    public long RowsFetched { get; private set; }

    /// <summary>Data rows that walks have passed, also those that their filters left out.</summary>
    public long RowsWalked { get; private set; }

    public Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
    {
        Placings += command.PlaceMany is null && command.PlaceShards is null ? 0 : 1;
        return Task.FromResult(Apply([command])[0]);
    }

    public Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
    {
        QueryResult answer = Ask(query);
        (Queries, AnswerBytes) = (Queries + 1, AnswerBytes + answer.CalculateSize());
        ExtentsChecked += query.CheckExtents?.Extents.Count ?? 0;
        RowsFetched += query.GetDataRows?.ObjectHashes.Count ?? (query.GetData is null ? 0 : 1);
        if (query.WalkData is { } walk && !answer.NextCursor.IsEmpty)
            RowsWalked += RowsBetween(walk, answer.NextCursor);
        Answered?.Invoke(answer);
        return Task.FromResult(answer);
    }

    public QueryResult Ask(Query query) => _store.Answer(query);

    public CommandResult[] Apply(IEnumerable<Command> commands) => _store.Apply([.. commands.Select((command, i) =>
    {
        command.FeatureLevel = CommandLevel.Of(command);
        return new MetadataEntry(Index + 1 + (ulong)i, 1, command.ToByteArray());
    })]);

    /// <summary>Applies a command that must succeed.</summary>
    public CommandResult Require(Command command) => Apply([command])[0] is var result && result.Code == ResultCode.ResultOk
        ? result
        : throw new InvalidOperationException($"{command.OpCase} was refused with {result.Code}: {result.Message}");

    public void Dispose() => _store.Dispose();

    private long RowsBetween(WalkData walk, ByteString last)
    {
        using IKvView view = _store.View();
        if (walk.InLanes)
        {
            return 1 + LaneOrder.Rows(view, (int)walk.Partition, walk.After.Memory)
                .TakeWhile(row => DataRow.Parser.ParseFrom(row).DataId != last).Count();
        }

        using IKvCursor cursor = view.CursorBefore([.. KeySchema.Data(last.Span), 0]);
        long rows = 0;
        byte[] first = walk.After.IsEmpty
            ? KeySchema.Data([(byte)(walk.Partition << 2)])
            : [.. KeySchema.Data(walk.After.Span), 0];
        for (cursor.Seek(first); cursor.Valid; cursor.Next())
            rows++;
        return rows;
    }
}
