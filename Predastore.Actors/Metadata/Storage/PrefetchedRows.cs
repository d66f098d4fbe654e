using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// A view that remembers what was read through it, so that another thread can repeat those reads without the database. What it
/// does not remember, it reads from its source. One thread at a time. Disposing it leaves the source alone.
/// </summary>
/// <param name="source">The first source.</param>
/// <param name="bytesMax">Beyond this it remembers no more. The reads still warm the cache of the database.</param>
internal sealed class PrefetchedRows(IKvView source, int bytesMax) : IKvView
{
    private const int RowOverheadBytes = 96;

    private readonly Dictionary<byte[], byte[]?>.AlternateLookup<ReadOnlySpan<byte>> _rows = LookupOf<byte[]?>();

    // By the key at which a cursor has looked for the next row.
    private readonly Dictionary<byte[], Move>.AlternateLookup<ReadOnlySpan<byte>> _moves = LookupOf<Move>();
    private IKvView _source = source;
    private long _bytesLeft = bytesMax;

    /// <summary>The log index at which the remembered rows stand.</summary>
    public ulong Index { get; } = new MetadataReader(source).Applied().Index;

    /// <summary>Stops remembering, and reads other rows from another source.</summary>
    public PrefetchedRows Over(IKvView other)
    {
        (_source, _bytesLeft) = (other, 0);
        return this;
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        if (_rows.TryGetValue(key, out byte[]? value))
            return value;
        value = _source.Get(key);
        if (HasRoomFor(key.Length + (value?.Length ?? 0)))
            _rows[key] = value;
        return value;
    }

    public IKvCursor Cursor() => new RememberingCursor(this, null);

    public IKvCursor CursorBefore(byte[] end) => new RememberingCursor(this, end);

    public void Dispose()
    {
    }

    private static Dictionary<byte[], T>.AlternateLookup<ReadOnlySpan<byte>> LookupOf<T>()
        => new Dictionary<byte[], T>(ByteOrder.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    private bool HasRoomFor(int bytes) => (_bytesLeft -= bytes + RowOverheadBytes) >= 0;

    /// <summary>What a cursor with this end has found; no key if there was no row.</summary>
    private readonly record struct Move(byte[]? End, byte[]? Key, byte[]? Value);

    private sealed class RememberingCursor(PrefetchedRows rows, byte[]? end) : IKvCursor
    {
        private IKvCursor? _inner;
        private Move _at;
        private bool _isInnerAtRow;

        public bool Valid => _at.Key is not null;

        public ReadOnlySpan<byte> Key => _at.Key;

        public ReadOnlySpan<byte> Value => _at.Value;

        public void Seek(ReadOnlySpan<byte> key) => MoveTo(key, mayStep: false);

        public void Next() => MoveTo([.. Key, 0], _isInnerAtRow);

        public void SeekForPrev(ReadOnlySpan<byte> key) => throw new NotSupportedException("commands walk forwards only");

        public void Prev() => throw new NotSupportedException("commands walk forwards only");

        public void Dispose() => _inner?.Dispose();

        private void MoveTo(ReadOnlySpan<byte> from, bool mayStep)
        {
            _isInnerAtRow = !rows._moves.TryGetValue(from, out _at) || !_at.End.AsSpan().SequenceEqual(end);
            if (!_isInnerAtRow)
                return;
            _inner ??= end is null ? rows._source.Cursor() : rows._source.CursorBefore(end);
            if (mayStep)
                _inner.Next();
            else
                _inner.Seek(from);
            _at = _inner.Valid ? new Move(end, _inner.Key.ToArray(), _inner.Value.ToArray()) : new Move(end, null, null);
            if (rows.HasRoomFor(from.Length + Key.Length + Value.Length))
                rows._moves[from] = _at;
        }
    }
}
