using Predastore.Actors.Tracing;

namespace Predastore.Actors.Objects;

/// <summary>A bound that requests share, as a count or in bytes. Callers are served in their order. Thread-safe.</summary>
/// <param name="most">The number of permits.</param>
/// <param name="queuedMax">The callers that may wait in <see cref="QueueAsync"/>.</param>
public sealed class Permits(long most, int queuedMax = int.MaxValue)
{
    // The whole wait must be shorter than the minute after which most clients give up.
    private const int WaitsMax = 3;

    private readonly Lock _lock = new();
    private readonly LinkedList<(long Count, TaskCompletionSource Granted)> _queue = [];
    private long _taken;
    private long _served;

    /// <summary>Takes permits, all there are at most.</summary>
    public async Task<IDisposable> TakeAsync(int count, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        return TryLease(count)
            ?? await WaitAsync(count, Timeout.InfiniteTimeSpan, TimeProvider.System, cancel).ConfigureAwait(false)
            ?? throw new InvalidOperationException("A bounded queue is entered with QueueAsync.");
    }

    /// <summary>
    /// Takes permits, all there are at most. Returns null if the queue is full, if it has not advanced for
    /// <paramref name="stallMax"/>, or after three times that long.
    /// </summary>
    public async ValueTask<Lease?> QueueAsync(long count, TimeSpan stallMax, TimeProvider time, CancellationToken cancel)
    {
        if (TryLease(count) is { } lease)
            return lease;
        using Phase? phase = RequestTrace.Begin("wait turn");
        return await WaitAsync(count, stallMax, time, cancel).ConfigureAwait(false);
    }

    /// <summary>Takes permits if so many are free now and nobody waits; null if not.</summary>
    public IDisposable? TryTake(long count) => TryLease(count);

    private bool HasRoom(long count, double share) => _queue.Count == 0 && _taken + count <= most * share;

    private Lease? TryLease(long count)
    {
        lock (_lock)
        {
            if (!HasRoom(count, share: 1))
                return null;
            _taken += count;
        }

        return new Lease(this, count);
    }

    private async Task<Lease?> WaitAsync(long count, TimeSpan stallMax, TimeProvider time, CancellationToken cancel)
    {
        count = Math.Min(count, most);
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<(long, TaskCompletionSource)> place;
        lock (_lock)
        {
            if (_queue.Count >= queuedMax)
                return null;
            place = _queue.AddLast((count, granted));
            Add(0);
        }

        for (int waits = 1; ; waits++)
        {
            long served = Volatile.Read(ref _served);
            await granted.Task.WaitAsync(stallMax, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
            {
                if (granted.Task.IsCompleted)
                    return new Lease(this, count);
                if (served != _served && waits < WaitsMax && !cancel.IsCancellationRequested)
                    continue;
                _queue.Remove(place);
                Add(0);
            }

            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    // Changes the number of taken permits, and serves the callers that fit.
    private void Add(long count)
    {
        lock (_lock)
        {
            _taken += count;
            while (_queue.First is { Value: var next } && _taken + next.Count <= most)
            {
                _queue.RemoveFirst();
                _taken += next.Count;
                _served++;
                next.Granted.SetResult();
            }
        }
    }

    /// <summary>Permits that were taken. Disposing it gives them back.</summary>
    public sealed class Lease : IDisposable
    {
        private readonly Permits _permits;
        private long _count;

        internal Lease(Permits permits, long count) => (_permits, _count) = (permits, count);

        /// <summary>Corrects an estimate. It may exceed the bound, because holders that waited for more could deadlock.</summary>
        public void Resize(long count) => _permits.Add(count - Interlocked.Exchange(ref _count, count));

        /// <summary>Grows if nobody waits, and if at most a share (0 to 1) of all permits is taken afterwards.</summary>
        public bool TryResize(long count, double share)
        {
            lock (_permits._lock)
            {
                if (count > _count && !_permits.HasRoom(count - _count, share))
                    return false;
                Resize(count);
                return true;
            }
        }

        /// <inheritdoc/>
        public void Dispose() => Resize(0);
    }
}
