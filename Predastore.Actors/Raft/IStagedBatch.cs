namespace Predastore.Actors.Raft;

/// <summary>The stages that a batch of committed entries passes. Each runs on threads of its own.</summary>
internal enum ApplyStage
{
    Prefetch,
    Execute,
    Encode,
    Write,
}

/// <summary>
/// Committed entries that are applied in stages, so that several batches can be under way. Each stage but the prefetch gets the
/// batches in log order, and none after a failure. The outcome is exactly that of <see cref="IStateMachine.Apply"/>.
/// </summary>
public interface IStagedBatch
{
    /// <summary>Reads what a part of the entries will probably need. It may run at any time, fail, or be left out.</summary>
    void Prefetch(int slice);

    /// <summary>Decides the entries. Earlier batches need not be written yet.</summary>
    /// <exception cref="UnknownCommandException">A command of a newer program: the replica halts and must not guess.</exception>
    void Execute();

    /// <summary>Prepares the write and the results. It touches no disk.</summary>
    void Encode();

    /// <summary>Makes the entries visible to reads, and returns their results.</summary>
    ReadOnlyMemory<byte>[] Write();
}
