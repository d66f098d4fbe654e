using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Counts the moves of all its cursors, and reports the size of each row that a move or a lookup reads.</summary>
internal sealed class CountingView(IKvView view, Action<int>? onRead = null) : IKvView
{
    public int Moves { get; private set; }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        byte[]? value = view.Get(key);
        onRead?.Invoke(key.Length + (value?.Length ?? 0));
        return value;
    }

    public IKvCursor Cursor() => new CountingCursor(this, view.Cursor());

    public IKvCursor CursorBefore(byte[] end) => new CountingCursor(this, view.CursorBefore(end));

    public void Dispose() => view.Dispose();

    private void Count(IKvCursor moved)
    {
        Moves++;
        onRead?.Invoke(moved.Valid ? moved.Key.Length + moved.Value.Length : 0);
    }

    private sealed class CountingCursor(CountingView view, IKvCursor cursor) : IKvCursor
    {
        public bool Valid => cursor.Valid;

        public ReadOnlySpan<byte> Key => cursor.Key;

        public ReadOnlySpan<byte> Value => cursor.Value;

        public void Seek(ReadOnlySpan<byte> key)
        {
            cursor.Seek(key);
            view.Count(cursor);
        }

        public void SeekForPrev(ReadOnlySpan<byte> key)
        {
            cursor.SeekForPrev(key);
            view.Count(cursor);
        }

        public void Next()
        {
            cursor.Next();
            view.Count(cursor);
        }

        public void Prev()
        {
            cursor.Prev();
            view.Count(cursor);
        }

        public void Dispose() => cursor.Dispose();
    }
}
