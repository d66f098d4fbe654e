namespace Predastore.Actors.Transfers;

/// <summary>The bytes that the leader has granted to a worker. Thread-safe, for one taker at a time.</summary>
/// <param name="ended">Ends every wait, whatever token the taker has passed.</param>
internal sealed class TransferCredit(CancellationToken ended)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource _exhausted = NewSignal(), _granted = NewSignal();

    // Negative while the taker waits.
    private long _bytes;

    /// <summary>Completed while the taker waits.</summary>
    public Task Exhausted
    {
        get
        {
            lock (_lock)
                return _exhausted.Task;
        }
    }

    public long WantedBytes
    {
        get
        {
            lock (_lock)
                return Math.Max(0, -_bytes);
        }
    }

    public Task TakeAsync(long bytes, CancellationToken cancel)
    {
        lock (_lock)
        {
            if ((_bytes -= bytes) >= 0)
                return Task.CompletedTask;
            _exhausted.TrySetResult();
            return _granted.Task.WaitAsync(ended).WaitAsync(cancel);
        }
    }

    public void Add(long bytes)
    {
        lock (_lock)
        {
            if ((_bytes += bytes) < 0)
                return;
            _granted.SetResult();
            (_exhausted, _granted) = (NewSignal(), NewSignal());
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
