using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Simulation.Tests.Store;

/// <summary>A state machine that reports every entry that it applies, with the result.</summary>
internal sealed class ObservedMachine(IStateMachine inner, Action<CommittedEntry, ReadOnlyMemory<byte>> applied) : IStateMachine
{
    public LogPosition Applied => inner.Applied;

    public string? Damage => inner.Damage;

    public bool IsBulk(ReadOnlyMemory<byte> command) => inner.IsBulk(command);

    public ReadOnlyMemory<byte>[] Apply(ReadOnlySpan<CommittedEntry> entries) => Report(entries, inner.Apply(entries));

    public IStagedBatch Begin(ReadOnlySpan<CommittedEntry> entries, int slices)
        => new ObservedBatch(this, inner.Begin(entries, slices), entries.ToArray());

    public void Open(string folder) => inner.Open(folder);

    public void Open(string folder, ulong needed) => inner.Open(folder, needed);

    public ReplicaStart StartOf(ReplicaId replica) => inner.StartOf(replica);

    public void Flush() => inner.Flush();

    public ISnapshotSource TakeSnapshot() => inner.TakeSnapshot();

    public ISnapshotSink ReceiveSnapshot(LogPosition position) => inner.ReceiveSnapshot(position);

    public void Install(string folder) => inner.Install(folder);

    public void Discard(string folder) => inner.Discard(folder);

    public void Dispose() => inner.Dispose();

    private ReadOnlyMemory<byte>[] Report(ReadOnlySpan<CommittedEntry> entries, ReadOnlyMemory<byte>[] results)
    {
        for (int i = 0; i < results.Length; i++)
            applied(entries[i], results[i]);
        return results;
    }

    private sealed class ObservedBatch(ObservedMachine machine, IStagedBatch batch, CommittedEntry[] entries) : IStagedBatch
    {
        public void Prefetch(int slice) => batch.Prefetch(slice);

        public void Execute() => batch.Execute();

        public void Encode() => batch.Encode();

        public ReadOnlyMemory<byte>[] Write() => machine.Report(entries, batch.Write());
    }
}
