namespace Predastore.Testing;

/// <summary>
/// Counts the bytes that arrive on the streams that it wraps, and can slow or break them. One stream at a time.
/// </summary>
public sealed class CuttingLine
{
    private long _bytes;

    /// <summary>Bytes that have arrived on all streams.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Runs before each read, with the bytes that this stream has given. If it throws, the stream breaks.</summary>
    public Func<long, Task> BeforeRead { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Breaks so many streams, each after it has given so many bytes.</summary>
    public void Cut(int streams, long afterBytes) => BeforeRead = given
        => given >= afterBytes && streams-- > 0 ? throw new IOException("the connection broke") : Task.CompletedTask;

    /// <summary>A stream that reads from the given one, asynchronously only.</summary>
    public Stream Wrap(Stream input) => new Input(this, input);

    private sealed class Input(CuttingLine line, Stream inner) : MemoryStream
    {
        private long _given;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await line.BeforeRead(_given).WaitAsync(cancellationToken).ConfigureAwait(false);
            int read = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            _given += read;
            Interlocked.Add(ref line._bytes, read);
            return read;
        }
    }
}
