namespace Predastore.Shards.Disk;

/// <summary>
/// <see cref="IOrderedKv"/> on RocksDB. Any thread may read and write. A failed write or flush poisons the handle: what of it
/// reached the log is unknown, so nothing may be written behind it until the database is opened anew.
/// <see cref="Dispose"/> closes RocksDB once the calls and views under way have ended; native memory is never freed under them.
/// </summary>
public sealed class RocksKv : IOrderedKv
{
    private readonly RocksDb _db;
    private readonly bool _writeAheadLog;
    private readonly RocksSizing _sizing;
    private readonly RocksSweep? _sweep;
    private readonly RocksUpkeep _upkeep;

    // Users of the native database, plus one for the open handle; the one that brings it to zero closes the database.
    private int _users = 1;
    private int _disposed;
    private volatile string? _poison;

    internal RocksKv(RocksDb db, OrderedKvOptions options, RocksSizing sizing, RocksSweep? sweep, TimeProvider time)
    {
        _db = db;
        _writeAheadLog = options.WriteAheadLog;
        (_sizing, _sweep, _upkeep) = (sizing, sweep, new RocksUpkeep(this, sizing, sweep, time));
        sizing.Adjust();
    }

    /// <inheritdoc/>
    public bool IsStalled
    {
        get
        {
            Enter();
            try
            {
                // The write that fills the last in-memory table already waits, so say it a little earlier.
                return _db.Number("rocksdb.is-write-stopped") > 0
                    || (_db.Number("rocksdb.num-immutable-mem-table") >= RocksKvFactory.MemtablesMax - 1
                        && _db.Number("rocksdb.cur-size-active-mem-table") > _sizing.MemtableBytes / 4 * 3);
            }
            finally
            {
                Exit();
            }
        }
    }

    /// <inheritdoc/>
    public int Scale => _sizing.Sizes.Scale;

    internal DatabaseSpace? Space { get; init; }

    internal RocksClaim? Claim { get; init; }

    internal RocksDb Db => _db;

    internal RocksSizing Sizing => _sizing;

    /// <summary>Ends when the upkeep that is under way has ended.</summary>
    internal Task Upkeep => _upkeep.Round;

    /// <inheritdoc/>
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        return Get(key, RocksReadOptions.Current);
    }

    /// <inheritdoc/>
    /// <exception cref="InvalidOperationException">A synced write on a database without a write-ahead log.</exception>
    public void Write(KvBatch batch, bool sync)
    {
        if (sync && !_writeAheadLog)
            throw new InvalidOperationException("a synced write needs the write-ahead log; this database was opened without one");
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        if (batch.Count == 0 && !sync)
            return;
        Enter();
        try
        {
            ThrowIfPoisoned();
            foreach (var (key, value) in batch.Operations)
            {
                if (value is null)
                    _sweep?.NoteDeleted(key);
            }
            using var loan = Space?.ForWrite(batch, Scale);
            if (loan is not null && Space!.IsFlushNear)
                Flush();
            _db.Write(batch, _writeAheadLog, sync);
            if (sync)
                WorkCounter.Syncs.Add();
            _upkeep.Request(isUrgent: Claim?.Update() == true);
        }
        catch (RocksDbException e)
        {
            throw Poison("write", e);
        }
        finally
        {
            Exit();
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        Enter();
        try
        {
            ThrowIfPoisoned();
            using var loan = Space?.ForFlush(Scale);
            _db.Flush();
        }
        catch (RocksDbException e)
        {
            throw Poison("flush", e);
        }
        finally
        {
            Exit();
        }
    }

    /// <inheritdoc/>
    public KvCheckpoint? SaveCheckpoint(string directory, byte[] markKey)
    {
        // A checkpoint would flush too, but without room from the reserve.
        Flush();
        RocksCheckpoint.Save(this, directory);
        using RocksReader saved = RocksReader.Open(directory, opensTables: false)
            ?? throw new IOException($"{directory} has disappeared");
        return new KvCheckpoint(saved.Tables(), saved.Get(markKey));
    }

    /// <inheritdoc/>
    public IKvView View()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        Enter();
        return new RocksKvView(this);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        _upkeep.Dispose();
        Exit();
    }

    /// <summary>A cursor took long for one move to this key, perhaps because it crossed deleted rows.</summary>
    internal void NoteSlowMove(ReadOnlySpan<byte> key, long ticks)
        => _upkeep.Request(isUrgent: _sweep?.NoteSlowMove(key, ticks) == true);

    internal byte[]? Get(ReadOnlySpan<byte> key, RocksReadOptions options)
    {
        Enter();
        try
        {
            return _db.Get(key, options);
        }
        catch (RocksDbException e)
        {
            throw CachedLookup.ErrorOf(e);
        }
        finally
        {
            Exit();
        }
    }

    /// <summary>Begins a use of the native database; a view may, until it is disposed, even after the handle was.</summary>
    internal void Enter()
    {
        while (true)
        {
            var users = Volatile.Read(ref _users);
            ObjectDisposedException.ThrowIf(users == 0, this);
            if (Interlocked.CompareExchange(ref _users, users + 1, users) == users)
                return;
        }
    }

    internal void Exit()
    {
        if (Interlocked.Decrement(ref _users) != 0)
            return;
        _db.Dispose();
        _sizing.Leave();
        Claim?.Leave();
        RocksKvThreads.Exit();
    }

    private void ThrowIfPoisoned()
    {
        if (_poison is { } cause)
            throw new KvException(KvFailure.Poisoned, $"the database takes no writes after an earlier failure: {cause}");
    }

    private KvException Poison(string what, RocksDbException e)
    {
        _poison ??= e.Message;
        return RocksKvFactory.Typed(what, e);
    }
}
