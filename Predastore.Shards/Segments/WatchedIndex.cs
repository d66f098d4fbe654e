using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// An index that remembers the first read of a damaged block, because the rows in that block are lost until the index is rebuilt from the segments.
/// It also tells the health of its disk about errors, and about calls that hang.
/// </summary>
internal sealed class WatchedIndex(IOrderedKv inner, DiskHealth? health) : IOrderedKv
{
    private volatile string? _damage;

    /// <summary>What was met, or null.</summary>
    public string? Damage => _damage;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        using var call = Begin();
        try
        {
            return inner.Get(key);
        }
        catch (KvException e) when (Note(e))
        {
            throw;
        }
    }

    public void Write(KvBatch batch, bool sync)
    {
        using var call = Begin();
        try
        {
            inner.Write(batch, sync);
        }
        catch (KvException e) when (Note(e, isRead: false))
        {
            throw;
        }
    }

    public void Flush() => inner.Flush();

    public IKvView View() => new Watched(this, inner.View());

    public void Dispose() => inner.Dispose();

    private RunningCalls.Running? Begin() => health?.Calls.Begin();

    // This exception filter always returns false, so that the stack trace of the failure stays complete.
    private bool Note(KvException e, bool isRead = true)
    {
        if (e.Failure == KvFailure.Damaged)
            _damage ??= e.Message;
        else if (!isRead)
            health?.NoteError(e, SegmentStore.IndexFolder);
        else if (!CachedLookup.IsActive)
            health?.NoteIndexReadError(e);
        return false;
    }

    private sealed class Watched(WatchedIndex owner, IKvView view) : IKvView
    {
        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            try
            {
                return view.Get(key);
            }
            catch (KvException e) when (owner.Note(e))
            {
                throw;
            }
        }

        public IKvCursor Cursor() => new WatchedCursor(owner, view.Cursor());

        public IKvCursor CursorBefore(byte[] end) => new WatchedCursor(owner, view.CursorBefore(end));

        public void Dispose() => view.Dispose();
    }

    private sealed class WatchedCursor(WatchedIndex owner, IKvCursor cursor) : IKvCursor
    {
        public bool Valid => cursor.Valid;

        public ReadOnlySpan<byte> Key => cursor.Key;

        public ReadOnlySpan<byte> Value => cursor.Value;

        public void Seek(ReadOnlySpan<byte> key)
        {
            using var call = owner.Begin();
            try
            {
                cursor.Seek(key);
            }
            catch (KvException e) when (owner.Note(e))
            {
                throw;
            }
        }

        public void SeekForPrev(ReadOnlySpan<byte> key)
        {
            try
            {
                cursor.SeekForPrev(key);
            }
            catch (KvException e) when (owner.Note(e))
            {
                throw;
            }
        }

        public void Next()
        {
            using var call = owner.Begin();
            try
            {
                cursor.Next();
            }
            catch (KvException e) when (owner.Note(e))
            {
                throw;
            }
        }

        public void Prev()
        {
            try
            {
                cursor.Prev();
            }
            catch (KvException e) when (owner.Note(e))
            {
                throw;
            }
        }

        public void Dispose() => cursor.Dispose();
    }
}
