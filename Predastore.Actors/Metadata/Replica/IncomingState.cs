using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// The directory into which a snapshot is received. Unless it was completed, disposing deletes it: the leader sends again after a
/// failure, and each try would leave another one. One thread.
/// </summary>
internal sealed class IncomingState : IDisposable
{
    private readonly StateDirectories _states;
    private readonly string _name;
    private IOrderedKv? _database;
    private bool _isClosed;

    public IncomingState(StateDirectories states, LogPosition position)
    {
        (_states, _name, Position) = (states, states.NextName(), position);
        states.BeginIncoming(_name);
    }

    /// <summary>Where the snapshot must stand.</summary>
    public LogPosition Position { get; }

    public string Directory => _states.PathOf(_name);

    /// <summary>It is opened at the first use, with the files that the directory has by then.</summary>
    public IOrderedKv Database => _database ??= _states.Open(_name);

    /// <inheritdoc cref="ISnapshotSink.Complete"/>
    /// <param name="schema">What the snapshot has announced, if anything.</param>
    public string Complete(uint? schema)
    {
        using (IKvView view = Database.View())
        {
            uint version = SchemaVersions.Of(view) ?? throw new InvalidDataException("the snapshot has no schema version");
            SchemaVersions.Require(version, "the snapshot");
            if (version != (schema ?? version))
                throw new InvalidDataException($"the snapshot's records have schema {version}, its header says {schema}");
            if (new MetadataReader(view).Applied() is var applied && applied != (Position.Index, Position.Term))
                throw new InvalidDataException($"the snapshot is at {applied}, not at {Position}");
        }

        Database.Flush();
        Close();
        _states.EndIncoming(_name);
        _isClosed = true;
        return _name;
    }

    public void Dispose()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        Close();
        _states.Delete(_name);
    }

    private void Close()
    {
        _database?.Dispose();
        _database = null;
    }
}
