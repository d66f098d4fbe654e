using static Predastore.Shards.Disk.RocksApi;

namespace Predastore.Shards.Disk;

/// <summary>A native iterator, for one thread. It keeps its options alive. Dispose it before its database.</summary>
internal sealed unsafe class RocksIterator : IDisposable
{
    private readonly RocksReadOptions _options;
    private nint _handle;

    public RocksIterator(RocksDb db, RocksReadOptions options)
    {
        nint database = db.Handle;
        bool isHeld = false;
        options.DangerousAddRef(ref isHeld);
        _options = options;
        _handle = rocksdb_create_iterator(database, options);
    }

    public bool Valid => rocksdb_iter_valid(Handle) != 0;

    /// <summary>Valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => new(rocksdb_iter_key(Handle, out nuint length), (int)length);

    /// <summary>Valid until the next move.</summary>
    public ReadOnlySpan<byte> Value => new(rocksdb_iter_value(Handle, out nuint length), (int)length);

    private nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(nameof(RocksIterator));

    public void Seek(ReadOnlySpan<byte> key) => rocksdb_iter_seek(Handle, key, (nuint)key.Length);

    public void SeekForPrev(ReadOnlySpan<byte> key) => rocksdb_iter_seek_for_prev(Handle, key, (nuint)key.Length);

    public void Next() => rocksdb_iter_next(Handle);

    public void Prev() => rocksdb_iter_prev(Handle);

    /// <summary>Why the iterator is not valid; null if it has only reached the end.</summary>
    public RocksDbException? Error()
    {
        nint error = 0;
        rocksdb_iter_get_error(Handle, ref error);
        return RocksDbException.Take(error);
    }

    public void Dispose()
    {
        if (_handle == 0)
            return;
        rocksdb_iter_destroy(_handle);
        _handle = 0;
        _options.DangerousRelease();
    }
}
