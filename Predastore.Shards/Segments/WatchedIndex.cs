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

    public IKvView View() => new GuardedView(inner.View(), error =>
    {
        Note(error);
        return error;
    }, health?.Calls);

    public void Dispose() => inner.Dispose();

    private RunningCalls.Running? Begin() => health?.Calls.Begin();

    // This exception filter always returns false, so that the stack trace of the failure stays complete.
    private bool Note(KvException e, bool isRead = true)
    {
        if (e.Failure == KvFailure.Damaged)
            _damage ??= e.Message;
        else if (!isRead)
            health?.NoteError(e, SegmentStore.IndexFolder);
        else
            health?.NoteIndexReadError(e);
        return false;
    }
}
