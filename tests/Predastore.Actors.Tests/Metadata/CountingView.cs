using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Counts the moves of all its cursors.</summary>
internal sealed class CountingView(IKvView view) : IKvView
{
    public int Moves { get; private set; }

    public byte[]? Get(ReadOnlySpan<byte> key) => view.Get(key);

    public IKvCursor Cursor() => new CountingCursor(this, view.Cursor());

    public void Dispose() => view.Dispose();

    private sealed class CountingCursor(CountingView view, IKvCursor cursor) : IKvCursor
    {
        public bool Valid => cursor.Valid;

        public ReadOnlySpan<byte> Key => cursor.Key;

        public ReadOnlySpan<byte> Value => cursor.Value;

        public void Seek(ReadOnlySpan<byte> key)
        {
            view.Moves++;
            cursor.Seek(key);
        }

        public void SeekForPrev(ReadOnlySpan<byte> key)
        {
            view.Moves++;
            cursor.SeekForPrev(key);
        }

        public void Next()
        {
            view.Moves++;
            cursor.Next();
        }

        public void Prev()
        {
            view.Moves++;
            cursor.Prev();
        }

        public void Dispose() => cursor.Dispose();
    }
}
