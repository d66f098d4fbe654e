using System.Diagnostics;

namespace Predastore.Shards.Disk;

/// <summary>A RocksDB snapshot; keeps its database open until disposed.</summary>
internal sealed class RocksKvView : IKvView
{
    private readonly RocksKv _kv;
    private readonly nint _snapshot;
    private readonly RocksReadOptions _options;
    private int _disposed;

    /// <summary>Takes over one use that the caller entered on <paramref name="kv"/>.</summary>
    internal RocksKvView(RocksKv kv)
    {
        _kv = kv;
        try
        {
            _snapshot = RocksApi.rocksdb_create_snapshot(kv.Db.Handle);
            _options = RocksReadOptions.Of(_snapshot);
        }
        catch
        {
            kv.Exit();
            throw;
        }
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        return _kv.Get(key, _options);
    }

    public IKvCursor Cursor()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        return new RocksKvCursor(_kv.Db, _kv, _options);
    }

    public IKvCursor CursorBefore(byte[] end)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        using var options = RocksReadOptions.Of(_snapshot, end);
        return new RocksKvCursor(_kv.Db, _kv, options, end);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        _options.Dispose();
        RocksApi.rocksdb_release_snapshot(_kv.Db.Handle, _snapshot);
        _kv.Exit();
    }
}

/// <summary>A RocksDB iterator; keeps its database open until disposed.</summary>
internal sealed class RocksKvCursor : IKvCursor
{
    private static readonly long SlowMoveTicks = Stopwatch.Frequency / 1000;

    private readonly RocksKv? _kv;
    private readonly RocksIterator _iterator;
    private readonly byte[]? _end;
    private bool _disposed;

    internal RocksKvCursor(RocksDb db, RocksKv? kv, RocksReadOptions options, byte[]? end = null)
    {
        _kv = kv;
        _end = end;
        kv?.Enter();
        try
        {
            _iterator = new RocksIterator(db, options);
        }
        catch
        {
            kv?.Exit();
            throw;
        }
    }

    public bool Valid => _iterator.Valid;

    public ReadOnlySpan<byte> Key => _iterator.Key;

    public ReadOnlySpan<byte> Value => _iterator.Value;

    public void Seek(ReadOnlySpan<byte> key)
    {
        var start = Stopwatch.GetTimestamp();
        _iterator.Seek(key);
        ThrowIfFailed();
        NoteIfSlow(start);
    }

    public void SeekForPrev(ReadOnlySpan<byte> key)
    {
        _iterator.SeekForPrev(key);
        ThrowIfFailed();
    }

    public void Next()
    {
        var start = Stopwatch.GetTimestamp();
        _iterator.Next();
        ThrowIfFailed();
        NoteIfSlow(start);
    }

    public void Prev()
    {
        _iterator.Prev();
        ThrowIfFailed();
    }

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _iterator.Dispose();
        _kv?.Exit();
    }

    // The database does not remember deletions across a restart, so readers tell it where they meet them.
    private void NoteIfSlow(long start)
    {
        var ticks = Stopwatch.GetTimestamp() - start;
        if (ticks > SlowMoveTicks)
            _kv?.NoteSlowMove(_iterator.Valid ? _iterator.Key : _end ?? [byte.MaxValue], ticks);
    }

    // An iterator that meets a bad block just turns invalid: without this check damage would read as the end of the data.
    private void ThrowIfFailed()
    {
        if (!_iterator.Valid && _iterator.Error() is { } error)
            throw CachedLookup.ErrorOf(error);
    }
}
