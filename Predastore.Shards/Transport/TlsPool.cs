namespace Predastore.Shards.Transport;

/// <summary>
/// The connections to one peer. A caller that finds none idle waits for the next one that is dialled or given back. Dials belong to the pool: if a
/// caller gives up, its connection goes to the next. So a busy node does not start the same handshakes again and again. Thread-safe.
/// </summary>
internal sealed class TlsPool : IDisposable
{
    private const long Never = long.MinValue;

    private readonly Lock _lock = new();

    // Oldest first. Callers take the newest, so that unneeded connections grow old and are closed.
    private readonly List<TlsConnection> _idle = [];

    // Oldest first: who waits for a connection.
    private readonly LinkedList<TaskCompletionSource<TlsConnection>> _waiting = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly StreamPermits _permits;
    private readonly DialBackoff _backoff;
    private readonly Peer _peer;
    private readonly ClusterTrust _trust;
    private readonly TransportOptions _options;
    private readonly IdleWatch _watch;
    private readonly Func<int> _idleMax;
    private int _dials;
    private long _heard;
    private long _usedAt = Never;
    private bool _disposed;

    public TlsPool(Peer peer, ClusterTrust trust, TransportOptions options, IdleWatch watch, Func<int> idleMax)
    {
        _peer = peer;
        _trust = trust;
        _options = options;
        _watch = watch;
        _idleMax = idleMax;
        _permits = new StreamPermits(peer, options);
        _backoff = new DialBackoff(options);
    }

    /// <summary>True if an exchange began so recently that its connection may still be pooled.</summary>
    public bool IsUsed => IsRecent(Volatile.Read(ref _usedAt));

    /// <summary>Sets <see cref="IsUsed"/>, and returns its previous value.</summary>
    public bool MarkUsed() => IsRecent(Interlocked.Exchange(ref _usedAt, _options.Time.GetTimestamp()));

    public async ValueTask<ITransportStream> OpenAsync(CancellationToken cancel)
    {
        await _permits.TakeAsync(cancel).ConfigureAwait(false);
        try
        {
            TlsConnection connection = TakeIdle() ?? await WaitAsync(cancel).ConfigureAwait(false);
            return new TlsStream(_watch, connection, default, Release);
        }
        catch
        {
            _permits.Release();
            throw;
        }
    }

    /// <summary>Closes what was not used for too long, or exceeds the share of this peer.</summary>
    public void Trim(int idleMax)
    {
        var old = new List<TlsConnection>();
        lock (_lock)
        {
            int keep = _idle.FindIndex(c => IsRecent(c.UsedAt));
            if (keep < 0) keep = _idle.Count;
            keep = Math.Max(keep, _idle.Count - idleMax);
            old.AddRange(_idle[..keep]);
            _idle.RemoveRange(0, keep);
        }
        foreach (TlsConnection connection in old) connection.Dispose();
    }

    public void Dispose()
    {
        List<TlsConnection> idle;
        lock (_lock)
        {
            _disposed = true;
            idle = [.. _idle];
            _idle.Clear();
        }
        _stopping.Cancel();
        _stopping.Dispose();
        foreach (TlsConnection connection in idle) connection.Dispose();
    }

    private bool IsRecent(long timestamp) => timestamp != Never && _options.Time.GetElapsedTime(timestamp) < _options.PooledIdle;

    private TlsConnection? TakeIdle()
    {
        while (true)
        {
            TlsConnection? connection;
            lock (_lock) connection = TakeNewest();
            if (connection is null) return null;
            // Nothing was written on it yet, so a dead connection can be replaced silently.
            if (IsRecent(connection.UsedAt) && !connection.IsStale) return connection;
            connection.Dispose();
        }
    }

    private TlsConnection? TakeNewest()
    {
        if (_idle.Count == 0) return null;
        TlsConnection newest = _idle[^1];
        _idle.RemoveAt(_idle.Count - 1);
        return newest;
    }

    private async Task<TlsConnection> WaitAsync(CancellationToken cancel)
    {
        _backoff.ThrowIfTooEarly(_peer);
        var turn = new TaskCompletionSource<TlsConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (TakeNewest() is { } returned) return returned;
            _waiting.AddLast(turn);
            DialForWaiting();
        }
        await using (cancel.Register(() => GiveUp(turn, cancel)).ConfigureAwait(false))
            return await turn.Task.ConfigureAwait(false);
    }

    private void GiveUp(TaskCompletionSource<TlsConnection> turn, CancellationToken cancel)
    {
        lock (_lock) _waiting.Remove(turn);
        turn.TrySetCanceled(cancel);
    }

    // Called under the lock. Starts one dial for each waiting caller, up to the limit.
    private void DialForWaiting()
    {
        for (; _dials < _options.DialsPerPeerMax && _dials < _waiting.Count; _dials++)
            _ = Task.Run(DialAsync);
    }

    private async Task DialAsync()
    {
        long began = _options.Time.GetTimestamp();
        TlsConnection? connection = null;
        Exception? error = null;
        try
        {
            connection = await TlsConnection.DialAsync(_peer, _trust, _options.Protocol, _options, _stopping.Token).ConfigureAwait(false);
            _backoff.Succeeded();
        }
        catch (Exception e)
        {
            error = e;
        }

        if (connection is not null) Keep(connection);
        lock (_lock)
        {
            _dials--;
            if (error is not null) Fail(error, began);
            DialForWaiting();
        }
    }

    // Called under the lock. If the peer has answered since the dial began, it is only slow, and one waiting caller fails. Otherwise all of them
    // fail, and nobody dials for a while.
    private void Fail(Exception error, long began)
    {
        bool alive = _heard > began && !_disposed;
        if (!alive) _backoff.Failed(error.Message);
        while (_waiting.First is { } first)
        {
            _waiting.RemoveFirst();
            first.Value.TrySetException(
                new TransportException(error.Message, error) { Distrusted = error is TransportException { Distrusted: true } });
            if (alive) return;
        }
    }

    // Give it to the caller that has waited longest, or keep it for later.
    private void Keep(TlsConnection connection)
    {
        lock (_lock)
        {
            _heard = _options.Time.GetTimestamp();
            if (_waiting.First is { } first)
            {
                _waiting.RemoveFirst();
                first.Value.SetResult(connection);
                return;
            }
            if (!_disposed && _idle.Count < _idleMax())
            {
                connection.UsedAt = _heard;
                _idle.Add(connection);
                return;
            }
        }
        connection.Dispose();
    }

    private void Release(TlsConnection connection, bool reusable)
    {
        if (reusable)
        {
            connection.UsedAt = _options.Time.GetTimestamp();
            Keep(connection);
        }
        else
        {
            connection.Dispose();
        }
        _permits.Release();
    }
}
