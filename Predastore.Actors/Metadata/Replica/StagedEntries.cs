using Google.Protobuf;
using Predastore.Actors.Raft;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>A <see cref="MetadataBatch"/> as Raft sees it: with entries and results as bytes.</summary>
internal sealed class StagedEntries : IStagedBatch
{
    private readonly MetadataMachine _machine;
    private readonly StateLease _state;
    private readonly MetadataBatch _batch;
    private readonly ReadOnlyMemory<byte>[] _results;
    private readonly ulong _emptyCommand;
    private uint? _featureLevel;

    public StagedEntries(MetadataMachine machine, StateLease state, ReadOnlySpan<CommittedEntry> committed, int slices)
    {
        var entries = new MetadataEntry[committed.Length];
        for (int at = 0; at < entries.Length; at++)
        {
            (LogPosition position, bool isCommand, ReadOnlyMemory<byte> command) = committed[at];
            entries[at] = new MetadataEntry(position.Index, position.Term, isCommand ? command : default);
            if (isCommand && command.IsEmpty)
                _emptyCommand = position.Index;
        }

        (_machine, _state, _batch) = (machine, state, state.Store.Begin(entries, slices));
        _results = new ReadOnlyMemory<byte>[entries.Length];
    }

    private MetadataStore Store => _state.Store;

    /// <summary>Runs all stages at once. No other batch may be between its execution and its write.</summary>
    public ReadOnlyMemory<byte>[] Apply()
    {
        RequireCommands();
        _machine.Run(ApplyStage.Execute, _state, () => Store.Apply(_batch));
        EncodeResults();
        _machine.NoteApplied(Store, _featureLevel);
        return _results;
    }

    public void Prefetch(int slice) => _machine.Run(ApplyStage.Prefetch, _state, () => Store.Prefetch(_batch, slice));

    public void Execute()
    {
        RequireCommands();
        _machine.Run(ApplyStage.Execute, _state, () => Store.Execute(_batch));
    }

    public void Encode()
    {
        _batch.Parts.ForEach(part => _ = part.Sorted);
        EncodeResults();
    }

    public ReadOnlyMemory<byte>[] Write()
    {
        _machine.Run(ApplyStage.Write, _state, () => Store.Write(_batch));
        _machine.NoteApplied(Store, _featureLevel);
        return _results;
    }

    private void RequireCommands()
    {
        if (_emptyCommand != 0)
            throw new UnknownCommandException($"log entry {_emptyCommand} is an empty command");
    }

    private void EncodeResults()
    {
        for (int at = 0; at < _results.Length; at++)
        {
            if (_batch.Entries[at].Data.IsEmpty)
                continue;
            _results[at] = _batch.Results[at].ToByteArray();
            _featureLevel = _batch.Results[at].Cluster?.FeatureLevel ?? _featureLevel;
        }
    }
}
