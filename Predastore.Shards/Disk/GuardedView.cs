using System.Runtime.ExceptionServices;

namespace Predastore.Shards.Disk;

/// <summary>A view that tells the owner of its database about every failure, and about moves that hang.</summary>
/// <param name="inner">The view.</param>
/// <param name="failed">Returns what to throw.</param>
/// <param name="calls">Counts each move of a cursor while it runs.</param>
internal sealed class GuardedView(IKvView inner, Func<KvException, KvException> failed, RunningCalls? calls = null) : IKvView
{
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        try
        {
            return inner.Get(key);
        }
        catch (KvException error)
        {
            ExceptionDispatchInfo.Throw(failed(error));
            throw;
        }
    }

    public IKvCursor Cursor() => new GuardedCursor(inner.Cursor(), failed, calls);

    public IKvCursor CursorBefore(byte[] end) => new GuardedCursor(inner.CursorBefore(end), failed, calls);

    public void Dispose() => inner.Dispose();

    private sealed class GuardedCursor(IKvCursor inner, Func<KvException, KvException> failed, RunningCalls? calls) : IKvCursor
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
            using RunningCalls.Running? call = calls?.Begin();
            try
            {
                move(inner, key);
            }
            catch (KvException error)
            {
                ExceptionDispatchInfo.Throw(failed(error));
            }
        }
    }
}
