using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Predastore.Actors.Tracing;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <summary>
/// Applies committed entries on threads of its own, so that the <see cref="ReplicaLoop"/> replicates the next ones meanwhile. A
/// large batch passes a pipeline, the stages of <see cref="IStagedBatch"/>. A small one is applied on one thread, unless it would
/// overtake another. Invariants: batches are written and returned in order, none is written after a failure, and the state is
/// never behind <see cref="Applied"/>. Only the loop calls this class.
/// </summary>
internal sealed class LogApplier(
    IStateMachine state, IMetadataCopies? copy, IReplicaHost host, RaftTimeline? timeline, int prefetchEntriesMin)
{
    /// <summary>With this many batches pending, the loop takes no more entries from its core. Each stage can have one.</summary>
    public const int BatchesMax = 4;

    // After this, batches go on without their prefetch. If the disk hangs, only the later stages can report that.
    private const int PrefetchTicksMax = 3;

    private static readonly TimeSpan PrefetchStopMax = TimeSpan.FromSeconds(1);

    private readonly Queue<Work> _prefetching = [];
    private readonly ConcurrentQueue<Batch> _finished = new();
    private readonly Lock _executing = new(), _writing = new();
    private volatile bool _hasEnded;
    private bool _hasExecuteFailed;
    private int _unwritten, _prefetches;

    /// <summary>The last entry whose result the loop has taken.</summary>
    public LogPosition Applied { get; private set; } = state.Applied;

    /// <summary>The last entry of the batch that has failed; null if none has.</summary>
    public ulong? FailedUpTo { get; private set; }

    /// <summary>Batches whose results the loop has not taken yet.</summary>
    public int Pending { get; private set; }

    /// <summary>For how many ticks the oldest batch has been running.</summary>
    public int BusyTicks { get; private set; }

    public void Tick()
    {
        BusyTicks = Pending > 0 ? BusyTicks + 1 : 0;
        if (BusyTicks >= PrefetchTicksMax)
            Advance(isOverdue: true);
    }

    /// <summary>Queues a batch. The loop gets <see cref="Finished"/> after it.</summary>
    public void Enqueue(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0)
            return;
        Pending++;
        int slices = Math.Min(entries.Count / prefetchEntriesMin, MachineLimits.Current.PrefetchThreads);
        var work = new Work(entries, slices) { Staged = slices == 0 ? null : state.Begin(Committed(entries), slices) };
        lock (_prefetching)
            _prefetching.Enqueue(work);
        foreach (int slice in Enumerable.Range(0, slices))
            host.RunStage(ApplyStage.Prefetch, () => Prefetch(work, slice));
        Advance(isOverdue: false);
    }

    /// <summary>Applies a batch on the calling thread. No other batch may be pending.</summary>
    public void ApplyNow(IReadOnlyList<Entry> entries)
    {
        RequireIdle();
        Pending++;
        lock (_executing)
            Finish(new Work(entries, slices: 0));
    }

    /// <summary>Takes the next finished batch, or throws what applying it has thrown.</summary>
    public bool TryTake([NotNullWhen(true)] out Batch? batch)
    {
        if (!_finished.TryDequeue(out batch))
            return false;
        (Pending, BusyTicks) = (Pending - 1, 0);
        FailedUpTo = batch.Failure is null ? null : batch.Entries[^1].Index;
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

    /// <summary>Drops the queued batches, and waits for the running stages, because the next loop opens the same state.</summary>
    public void Stop(TimeSpan timeout)
    {
        _hasEnded = true;
        foreach (Lock stage in (ReadOnlySpan<Lock>)[_executing, _writing])
        {
            if (!stage.TryEnter(timeout))
                return;
            stage.Exit();
        }

        SpinWait.SpinUntil(() => Volatile.Read(ref _prefetches) == 0, PrefetchStopMax);
    }

    private static LogPosition PositionOf(Entry entry) => new(entry.Index, entry.Term);

    private static CommittedEntry[] Committed(IReadOnlyList<Entry> entries)
    {
        var committed = new CommittedEntry[entries.Count];
        for (int i = 0; i < committed.Length; i++)
            committed[i] = new(PositionOf(entries[i]), entries[i].Kind == EntryKind.EntryCommand, entries[i].Data.Memory);
        return committed;
    }

    private void RequireIdle()
    {
        if (Pending > 0)
            throw new InvalidOperationException($"The entries after {Applied} are still being applied.");
    }

    private void Prefetch(Work work, int slice)
    {
        Interlocked.Increment(ref _prefetches);
        try
        {
            if (!_hasEnded)
                work.Staged!.Prefetch(slice);
        }
        catch (Exception)
        {
            // It has only guessed. If the fault is real, the next stage meets it too.
        }

        Interlocked.Decrement(ref _prefetches);
        if (work.EndSlice())
            Advance(isOverdue: false);
    }

    // Prefetches end in any order, and the lock keeps the batches in theirs.
    private void Advance(bool isOverdue)
    {
        lock (_prefetching)
        {
            while (_prefetching.TryPeek(out Work? next) && (isOverdue || next.IsPrefetched))
            {
                Work work = _prefetching.Dequeue();
                host.RunStage(ApplyStage.Execute, () => Execute(work));
            }
        }
    }

    private void Execute(Work work)
    {
        lock (_executing)
        {
            if (_hasEnded || _hasExecuteFailed)
                return;
            if (work.Staged is not null || Volatile.Read(ref _unwritten) > 0)
            {
                timeline?.Applying(work.Entries[^1].Index);
                work.Try(() => (work.Staged ??= state.Begin(Committed(work.Entries), slices: 0)).Execute());

                // The failure travels behind the earlier batches, which are still written.
                _hasExecuteFailed = work.Failure is not null;
                Interlocked.Increment(ref _unwritten);
                host.RunStage(ApplyStage.Encode, () => Encode(work));
                return;
            }

            Finish(work);
        }

        host.Offer(new Finished());
    }

    private void Encode(Work work)
    {
        work.Try(() => work.Staged!.Encode());
        host.RunStage(ApplyStage.Write, () => Write(work));
    }

    private void Write(Work work)
    {
        lock (_writing)
            Finish(work);
        Interlocked.Decrement(ref _unwritten);
        host.Offer(new Finished());
    }

    private void Finish(Work work)
    {
        if (_hasEnded)
            return;
        ReadOnlyMemory<byte>[] results = [];
        work.Try(() =>
        {
            if (work.Staged is null)
                timeline?.Applying(work.Entries[^1].Index);
            results = work.Staged?.Write() ?? state.Apply(Committed(work.Entries));
            copy?.Applied(work.Entries);
        });
        if (work.Failure is not null)
            _hasEnded = true;
        _finished.Enqueue(new Batch(work.Entries, results, work.Failure));
    }

    /// <summary>Entries with one result each, or with the failure.</summary>
    public sealed record Batch(IReadOnlyList<Entry> Entries, ReadOnlyMemory<byte>[] Results, ExceptionDispatchInfo? Failure);

    /// <summary>Tells the loop that it can take a batch.</summary>
    public sealed class Finished : INoSerializationVerificationNeeded;

    private sealed class Work(IReadOnlyList<Entry> entries, int slices)
    {
        private int _slicesLeft = slices;

        public IReadOnlyList<Entry> Entries => entries;

        /// <summary>Null for a batch that is applied on one thread.</summary>
        public IStagedBatch? Staged { get; set; }

        public ExceptionDispatchInfo? Failure { get; private set; }

        public bool IsPrefetched => Volatile.Read(ref _slicesLeft) == 0;

        /// <summary>True for the last one.</summary>
        public bool EndSlice() => Interlocked.Decrement(ref _slicesLeft) == 0;

        /// <summary>Runs a stage, unless an earlier one has failed.</summary>
        public void Try(Action stage)
        {
            try
            {
                if (Failure is null)
                    stage();
            }
            catch (Exception error)
            {
                Failure = ExceptionDispatchInfo.Capture(error);
            }
        }
    }
}
