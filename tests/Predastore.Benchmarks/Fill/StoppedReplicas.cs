using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Fill;

/// <summary>
/// Applies commands to the state of stopped replicas. The state keeps its place in the log, so their journals still fit it.
/// </summary>
internal sealed class StoppedReplicas : IMetadata, IDisposable
{
    private readonly string[] _states;
    private readonly HotRowsKv _database;
    private readonly ApplierCaches _caches = new();
    private readonly Batches<byte[], CommandResult> _commands;

    public StoppedReplicas(RocksKvFactory databases, IEnumerable<string> folders)
    {
        // Every journal has the entries behind the state that has applied the fewest.
        _states = [.. folders.Select(folder => Directory.GetDirectories(ReplicaFolder.StateOf(folder), "state-*").Single())
            .OrderBy(AppliedIndexOf)];
        _database = new HotRowsKv(Open(_states[0]));
        _commands = new(Apply);

        IOrderedKv Open(string state) => databases.Open(state, new OrderedKvOptions(WriteAheadLog: false));

        ulong AppliedIndexOf(string state)
        {
            using var store = new MetadataStore(Open(state));
            return store.AppliedIndex;
        }
    }

    public Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
        => _commands.AddAsync(command.ToByteArray());

    public Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel) => Task.FromResult(Ask(query));

    public QueryResult Ask(Query query)
    {
        using IKvView view = _database.View();
        return new MetadataQueries(view).Answer(query);
    }

    /// <summary>Closes the state, and gives each other replica a copy of it.</summary>
    public void Dispose()
    {
        _database.Flush();
        _database.Dispose();
        foreach (string other in _states.Skip(1))
        {
            Array.ForEach(Directory.GetFiles(other), File.Delete);
            foreach (string file in Directory.GetFiles(_states[0]))
                File.Copy(file, Path.Combine(other, Path.GetFileName(file)));
        }
    }

    private CommandResult[] Apply(byte[][] commands)
    {
        using IKvView view = _database.View();
        var rows = new MetadataWriter(view) { Caches = _caches };
        (ulong index, ulong term) = new MetadataReader(view).Applied();
        CommandResult[] results =
            [.. commands.Select(
                command => CommandApplier.Apply(rows, Command.Parser.ParseFrom(command), index, FeatureLevels.Max))];
        _database.Write(rows.Seal(index, term).Sorted(), sync: false);
        return results;
    }
}
