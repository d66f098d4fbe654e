using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>A view of one copy, which reports every failure and throws what it gets back.</summary>
internal sealed class GuardedView(IKvView inner, Func<KvException, KvException> failed) : IKvView
{
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        try
        {
            return inner.Get(key);
        }
        catch (KvException error)
        {
            throw failed(error);
        }
    }

    public IKvCursor Cursor() => new GuardedCursor(inner.Cursor(), failed);

    public IKvCursor CursorBefore(byte[] end) => new GuardedCursor(inner.CursorBefore(end), failed);

    public void Dispose() => inner.Dispose();

    private sealed class GuardedCursor(IKvCursor inner, Func<KvException, KvException> failed) : IKvCursor
    {
        public bool Valid => inner.Valid;

        public ReadOnlySpan<byte> Key => inner.Key;

        public ReadOnlySpan<byte> Value => inner.Value;

        public void Seek(ReadOnlySpan<byte> key) => Move(key, static (cursor, key) => cursor.Seek(key));

        public void SeekForPrev(ReadOnlySpan<byte> key) => Move(key, static (cursor, key) => cursor.SeekForPrev(key));

        public void Next() => Move([], static (cursor, _) => cursor.Next());

        public void Prev() => Move([], static (cursor, _) => cursor.Prev());

        public void Dispose() => inner.Dispose();

        private void Move(ReadOnlySpan<byte> key, Action<IKvCursor, ReadOnlySpan<byte>> move)
        {
            try
            {
                move(inner, key);
            }
            catch (KvException error)
            {
                throw failed(error);
            }
        }
    }
}
