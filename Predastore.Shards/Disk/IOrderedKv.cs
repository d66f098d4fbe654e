namespace Predastore.Shards.Disk;

/// <summary>How an ordered key-value database is opened.</summary>
/// <param name="WriteAheadLog">
/// True: a synced write survives a crash at once. False: nothing survives but what <see cref="IOrderedKv.Flush"/> covered;
/// after a crash the database stands at a consistent earlier batch, for owners that replay a log of their own.
/// </param>
public sealed record OrderedKvOptions(bool WriteAheadLog = true)
{
    /// <summary>Memory of the block cache, in bytes. A large database gets more.</summary>
    public long BlockCacheBytes { get; init; } = 32L << 20;

    /// <summary>Size of one in-memory table before it is written out, in bytes. A large database gets more.</summary>
    public long MemtableBytes { get; init; } = 16L << 20;

    /// <summary>True if long runs of deleted rows are compacted away. False for an owner whose cursors never cross them.</summary>
    public bool SweepsDeletions { get; init; } = true;

    /// <summary>
    /// Gets the directory of a database on disk and a read-only view (null if there is no database yet) before any file is
    /// changed. It throws to refuse the database. Without it, opening a damaged database may delete sound tables.
    /// </summary>
    public Action<string, IKvView?>? Precheck { get; init; }
}

/// <summary>Opens ordered key-value databases; RocksDB in production, crash-modelled memory in simulation.</summary>
public interface IOrderedKvFactory
{
    /// <summary>Opens the database in a directory and creates it if missing.</summary>
    /// <exception cref="IOException">It is damaged, locked or cannot be read.</exception>
    IOrderedKv Open(string directory, OrderedKvOptions options);

    /// <summary>Deletes a closed database with its directory.</summary>
    void Delete(string directory);
}

/// <summary>
/// An ordered map from bytes to bytes, in unsigned byte order. Reads may run from any thread; <see cref="Write"/> may too and is
/// atomic: after a crash a batch is there whole or not at all, and never without the batches before it.
/// </summary>
public interface IOrderedKv : IDisposable
{
    /// <summary>True if a write may have to wait until the disk has caught up. Quick.</summary>
    bool IsStalled => false;

    /// <summary>Its in-memory tables are so many times <see cref="OrderedKvOptions.MemtableBytes"/>.</summary>
    int Scale => 1;

    /// <summary>The value, or null.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>Applies the batch. With <paramref name="sync"/> it is durable on return (needs the write-ahead log).</summary>
    void Write(KvBatch batch, bool sync);

    /// <summary>Writes memory tables out; everything written before is durable on return, write-ahead log or not.</summary>
    void Flush();

    /// <summary>A consistent view that later writes do not change. The caller disposes it soon: it pins space.</summary>
    IKvView View();

    /// <summary>
    /// Makes a directory that opens as a database with everything that was written so far. It shares the table files, so it is
    /// quick. The caller deletes it. Null if this kind of database has no files.
    /// </summary>
    /// <param name="directory">It must not exist, and its parent must.</param>
    /// <param name="markKey">The row that says where the checkpoint stands.</param>
    KvCheckpoint? SaveCheckpoint(string directory, byte[] markKey) => null;
}

/// <summary>What a checkpoint holds.</summary>
/// <param name="Tables">The names of its table files, each with the CRC-32C that it was written with, if that is known.</param>
/// <param name="Mark">The value of the row that the caller has named.</param>
public sealed record KvCheckpoint(IReadOnlyDictionary<string, uint?> Tables, byte[]? Mark);

/// <summary>A consistent, immutable view of an <see cref="IOrderedKv"/>.</summary>
public interface IKvView : IDisposable
{
    /// <summary>The value, or null.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>A cursor, not yet positioned. The caller disposes it.</summary>
    IKvCursor Cursor();

    /// <summary>
    /// A cursor for a caller that wants no key from <paramref name="end"/> on, and still checks that itself. An open cursor steps over every deleted row
    /// up to the next live one, however far that is.
    /// </summary>
    IKvCursor CursorBefore(byte[] end) => Cursor();
}

/// <summary>
/// A position in a view. <see cref="Key"/> and <see cref="Value"/> are valid until the next move. One thread at a time.
/// </summary>
public interface IKvCursor : IDisposable
{
    /// <summary>True while the cursor stands on an entry.</summary>
    bool Valid { get; }

    /// <summary>Key of the current entry.</summary>
    ReadOnlySpan<byte> Key { get; }

    /// <summary>Value of the current entry.</summary>
    ReadOnlySpan<byte> Value { get; }

    /// <summary>Moves to the first entry at or after <paramref name="key"/>.</summary>
    void Seek(ReadOnlySpan<byte> key);

    /// <summary>Moves to the last entry at or before <paramref name="key"/>.</summary>
    void SeekForPrev(ReadOnlySpan<byte> key);

    /// <summary>Moves to the next entry.</summary>
    void Next();

    /// <summary>Moves to the previous entry.</summary>
    void Prev();
}

/// <summary>Puts and deletes that apply together, in order. Reusable after <see cref="Clear"/>; not thread-safe.</summary>
public sealed class KvBatch(int capacity = 0)
{
    private readonly List<(byte[] Key, byte[]? Value)> _operations = new(capacity);

    /// <summary>The operations in order; a null value deletes.</summary>
    public IReadOnlyList<(byte[] Key, byte[]? Value)> Operations => _operations;

    /// <summary>Number of operations.</summary>
    public int Count => _operations.Count;

    /// <summary>Sets a key.</summary>
    public KvBatch Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _operations.Add((key.ToArray(), value.ToArray()));
        return this;
    }

    /// <summary>Removes a key; no error if it is missing.</summary>
    public KvBatch Delete(ReadOnlySpan<byte> key)
    {
        _operations.Add((key.ToArray(), null));
        return this;
    }

    /// <summary>Sets a key, or removes it if the value is null, without a copy. Nobody may change the arrays afterwards.</summary>
    public void Take(byte[] key, byte[]? value) => _operations.Add((key, value));

    /// <summary>Empties the batch.</summary>
    public void Clear() => _operations.Clear();
}
