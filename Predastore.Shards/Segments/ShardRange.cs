using System.Buffers;

namespace Predastore.Shards.Segments;

/// <summary>
/// One request for a range of a shard, with as few seeks as possible. A small shard comes with its header in one read. Of a large
/// one the kernel fetches a mebibyte at a time into the page cache, so a slow client costs the process no memory for it. One
/// caller at a time; it owns the reader.
/// </summary>
public sealed class ShardRange(ShardReader reader, long start, long length) : IDisposable
{
    /// <summary>Above this size the extra copy costs more than a second call to the kernel.</summary>
    public const int WholeBytesMax = 32 << 10;

    /// <summary>Linux does not fetch much more than this for one call.</summary>
    public const int AheadBytes = 1 << 20;

    // Null as long as the page cache has answered every read. Until then a read-ahead would only cost CPU.
    private long? _fetched;
    private byte[]? _whole;

    public ShardReader Reader => reader;

    /// <summary>How far ahead it fetches at most.</summary>
    internal int LeadBytesMax { get; init; } = MachineLimits.Current.ReadAheadBytes;

    private long End => length < 0 || length > reader.Length - start ? reader.Length : start + length;

    /// <summary>
    /// Returns false if the header of an extent is damaged. It looks only if the range begins at the start of the shard, because
    /// every range would pay for it.
    /// </summary>
    public async ValueTask<bool> BeginAsync()
    {
        if (start != 0)
            return true;
        if (reader is { Length: <= WholeBytesMax, Row.Extents.Count: 1 })
        {
            byte[] bytes = ArrayPool<byte>.Shared.Rent(ExtentHeader.Bytes + (int)reader.Length);
            if (await reader.TryReadWholeAsync(bytes).ConfigureAwait(false))
            {
                _whole = bytes;
                return true;
            }

            ArrayPool<byte>.Shared.Return(bytes);
        }

        ValueTask<bool> headers = reader.HasHeadersAsync();
        FetchAhead(0, missed: !headers.IsCompleted);
        return await headers.ConfigureAwait(false);
    }

    /// <inheritdoc cref="ShardReader.ReadAsync"/>
    public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel)
    {
        if (_whole is { } whole && offset <= reader.Length)
        {
            int count = (int)Math.Min(buffer.Length, reader.Length - offset);
            whole.AsSpan(ExtentHeader.Bytes + (int)offset, count).CopyTo(buffer.Span);
            return ValueTask.FromResult(count);
        }

        ValueTask<int> read = reader.ReadAsync(offset, buffer, cancel);
        FetchAhead(offset + buffer.Length, missed: !read.IsCompleted);
        return read;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _whole, null) is { } whole)
            ArrayPool<byte>.Shared.Return(whole);
        reader.Dispose();
    }

    // Ask before the bytes are needed, so that the disk works while the last ones are sent.
    private void FetchAhead(long next, bool missed)
    {
        if (_fetched is null && !missed)
            return;
        long at = Math.Max(_fetched ?? 0, next);

        // The lead grows with the bytes that were read, so a client that leaves early wastes little.
        long lead = Math.Clamp(2 * (next - start), AheadBytes / 2, LeadBytesMax);

        // A short rest goes with the piece before it.
        while (at < End && at < next + lead)
            at += reader.ReadAhead(at, End - at <= AheadBytes + (AheadBytes / 8) ? End - at : AheadBytes);
        _fetched = at;
    }
}
