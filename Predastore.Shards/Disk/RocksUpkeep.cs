namespace Predastore.Shards.Disk;

/// <summary>
/// Sizes and sweeps a database a minute after somebody asked for it, or sooner if its disk is low on space or its cursors lose
/// much time on deleted rows. An idle database has no timer and no thread. Thread-safe.
/// </summary>
internal sealed class RocksUpkeep : IDisposable
{
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(1), UrgentPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    private readonly RocksKv _kv;
    private readonly RocksSizing _sizing;
    private readonly RocksSweep? _sweep;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();

    // Held for a whole round.
    private readonly Lock _working = new();
    private volatile bool _requested;
    private volatile bool _disposed;
    private bool _running;
    private bool _isUrgent;

    public RocksUpkeep(RocksKv kv, RocksSizing sizing, RocksSweep? sweep, TimeProvider time)
    {
        (_kv, _sizing, _sweep) = (kv, sizing, sweep);
        _timer = time.CreateTimer(_ => Begin(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        sizing.Changed = () => Request();
    }

    /// <summary>The last round that began.</summary>
    public Task Round { get; private set; } = Task.CompletedTask;

    private TimeSpan NextPause => _isUrgent ? UrgentPause : Pause;

    /// <summary>Asks for a round. Quick.</summary>
    public void Request(bool isUrgent = false)
    {
        if (_requested && !isUrgent)
            return;
        lock (_lock)
        {
            if (_isUrgent)
                return;
            (_requested, _isUrgent) = (true, isUrgent);
            if (!_running && !_disposed)
                _timer.Change(NextPause, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Cancels a round and waits for its end, so that the database can be opened again at once.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _timer.Dispose();
            if (!_running)
                return;
        }

        RocksApi.rocksdb_disable_manual_compaction(_kv.Db.Handle);
        if (_working.TryEnter(CloseTimeout))
            _working.Exit();
    }

    private void Begin()
    {
        lock (_lock)
        {
            if (_disposed || _running)
                return;
            var mayCompact = _isUrgent || _sweep is { HasSuspects: true };
            (_running, _requested, _isUrgent) = (true, false, false);

            // A compaction can take minutes, and must not hold a thread of the pool.
            var options = mayCompact ? TaskCreationOptions.LongRunning : TaskCreationOptions.None;
            Round = Task.Factory.StartNew(Run, CancellationToken.None, options, TaskScheduler.Default);
        }
    }

    // If the disk hangs and the owner stops waiting, the end of this use closes the database.
    private void Work()
    {
        _kv.Enter();
        try
        {
            _sizing.Adjust();
            if (_kv.Claim?.Reclaim() == true)
                Request(isUrgent: true);
            _sweep?.Run(() => _disposed);
        }
        finally
        {
            _kv.Exit();
        }
    }

    private void Run()
    {
        try
        {
            lock (_working)
            {
                if (!_disposed)
                    Work();
            }
        }
        finally
        {
            lock (_lock)
            {
                _running = false;
                _requested |= _sweep is { HasSuspects: true };
                if (_requested && !_disposed)
                    _timer.Change(NextPause, Timeout.InfiniteTimeSpan);
            }
        }
    }
}
