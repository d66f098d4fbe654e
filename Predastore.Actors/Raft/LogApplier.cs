using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Predastore.Actors.Tracing;

namespace Predastore.Actors.Raft;

/// <summary>
/// Applies committed entries on a thread of its own, so that the <see cref="ReplicaLoop"/> replicates the next ones meanwhile.
/// Invariants: batches are applied and returned in order, none is applied after a failure, and the state is never behind
/// <see cref="Applied"/>. Only the loop calls this class.
/// </summary>
internal sealed class LogApplier(IStateMachine state, IMetadataCopies? copy, IReplicaHost host, RaftTimeline? timeline)
{
    /// <summary>With this many batches pending, the loop takes no more entries from its core.</summary>
    public const int BatchesMax = 4;

    private readonly ConcurrentQueue<Batch> _finished = new();
    private readonly Lock _applying = new();
    private volatile bool _hasEnded;

    /// <summary>The last entry whose result the loop has taken.</summary>
    public LogPosition Applied { get; private set; } = state.Applied;

    /// <summary>Batches whose results the loop has not taken yet.</summary>
    public int Pending { get; private set; }

    /// <summary>For how many ticks the current batch has been running.</summary>
    public int BusyTicks { get; private set; }

    public void Tick() => BusyTicks = Pending > 0 ? BusyTicks + 1 : 0;

    /// <summary>Queues a batch. The loop gets <see cref="Finished"/> after it.</summary>
    public void Enqueue(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0)
            return;
        Pending++;
        host.RunOnApplier(() =>
        {
            if (Run(entries))
                host.Offer(new Finished());
        });
    }

    /// <summary>Applies a batch on the calling thread. No other batch may be pending.</summary>
    public void ApplyNow(IReadOnlyList<Entry> entries)
    {
        RequireIdle();
        Pending++;
        Run(entries);
    }

    /// <summary>Takes the next finished batch, or throws what applying it has thrown.</summary>
    public bool TryTake([NotNullWhen(true)] out Batch? batch)
    {
        if (!_finished.TryDequeue(out batch))
            return false;
        (Pending, BusyTicks) = (Pending - 1, 0);
        batch.Failure?.Throw();
        Applied = PositionOf(batch.Entries[^1]);
        return true;
    }

    /// <summary>Replaces the state by a received snapshot. No batch may be pending.</summary>
    public void Install(string folder)
    {
        RequireIdle();
        state.Install(folder);
        Applied = state.Applied;
    }

    /// <summary>Drops the queued batches, and waits for the running one, because the next loop opens the same state.</summary>
    public void Stop(TimeSpan timeout)
    {
        _hasEnded = true;
        if (_applying.TryEnter(timeout))
            _applying.Exit();
    }

    private static LogPosition PositionOf(Entry entry) => new(entry.Index, entry.Term);

    private void RequireIdle()
    {
        if (Pending > 0)
            throw new InvalidOperationException($"The entries after {Applied} are still being applied.");
    }

    private bool Run(IReadOnlyList<Entry> entries)
    {
        lock (_applying)
        {
            if (_hasEnded)
                return false;
            try
            {
                _finished.Enqueue(new Batch(entries, Apply(entries), null));
            }
            catch (Exception error)
            {
                _hasEnded = true;
                _finished.Enqueue(new Batch(entries, [], ExceptionDispatchInfo.Capture(error)));
            }

            return true;
        }
    }

    private ReadOnlyMemory<byte>[] Apply(IReadOnlyList<Entry> entries)
    {
        timeline?.Applying(entries[^1].Index);
        var committed = new CommittedEntry[entries.Count];
        for (int i = 0; i < committed.Length; i++)
            committed[i] = new(PositionOf(entries[i]), entries[i].Kind == EntryKind.EntryCommand, entries[i].Data.Memory);
        ReadOnlyMemory<byte>[] results = state.Apply(committed);
        copy?.Applied(entries);
        return results;
    }

    /// <summary>Entries with one result each, or with the failure.</summary>
    public sealed record Batch(IReadOnlyList<Entry> Entries, ReadOnlyMemory<byte>[] Results, ExceptionDispatchInfo? Failure);

    /// <summary>Tells the loop that it can take a batch.</summary>
    public sealed class Finished : INoSerializationVerificationNeeded;
}
