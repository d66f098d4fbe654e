using Predastore.Shards.Protocol;

namespace Predastore.Shards.Segments;

/// <summary>
/// A committed shard, open for positioned reads from any thread. What it reads does not change while it is open, whatever is
/// deleted or compacted meanwhile; its segments stay until it is disposed.
/// </summary>
public sealed class ShardReader : IDisposable
{
    private readonly Segment[] _segments;
    private int _disposed;

    internal ShardReader(IndexRow row, Segment[] segments)
    {
        Row = row;
        _segments = segments;
    }

    /// <summary>Its row in the index.</summary>
    public IndexRow Row { get; }

    /// <summary>Sealed bytes of the whole shard.</summary>
    public long Length => Row.Shard.Length;

    /// <summary>True if <see cref="Dispose"/> may free space, and so wait for the disk.</summary>
    public bool HoldsDeadSpace => Array.Exists(_segments, static segment => segment.WaitsForReaders);

    /// <summary>Reads sealed bytes at an offset in the shard; fewer than asked only at its end.</summary>
    /// <exception cref="ExtentDamagedException">The medium does not give it back, or the segment ends before the extent does.</exception>
    public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        var total = 0;
        while (total < buffer.Length && TryMap(offset + total, out var part, out var at, out var left))
        {
            var count = (int)Math.Min(left, buffer.Length - total);
            try
            {
                if (await _segments[part].File.ReadAsync(at, buffer.Slice(total, count), cancel).ConfigureAwait(false) != count)
                    throw Short(part);
            }
            catch (IOException e) when (e is not ExtentDamagedException)
            {
                throw Unreadable(part, e);
            }
            total += count;
        }
        return total;
    }

    /// <summary>As <see cref="ReadAsync"/>, on this thread.</summary>
    public int Read(long offset, Span<byte> buffer)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        var total = 0;
        while (total < buffer.Length && TryMap(offset + total, out var part, out var at, out var left))
        {
            var count = (int)Math.Min(left, buffer.Length - total);
            if (Read(part, at, buffer.Slice(total, count)) != count)
                throw Short(part);
            total += count;
        }
        return total;
    }

    /// <inheritdoc cref="IShardSource.PlacesOf"/>
    public IReadOnlyList<FilePlace>? PlacesOf(long offset, long length)
    {
        var places = new List<FilePlace>();
        while (length > 0 && TryMap(offset, out var part, out var at, out var left))
        {
            places.Add(new FilePlace(_segments[part].Path, at, Math.Min(left, length)));
            (offset, length) = (offset + places[^1].Length, length - places[^1].Length);
        }
        return length == 0 ? places : null;
    }

    /// <summary>
    /// Compares the headers of all extents with the row. Reads do not need the headers, but a lost index is rebuilt from them, so damage must be
    /// found earlier.
    /// </summary>
    /// <exception cref="ExtentDamagedException">One is not the one that was written, or cannot be read.</exception>
    public void CheckHeaders()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        Span<byte> bytes = stackalloc byte[ExtentHeader.Bytes];
        for (var part = 0; part < Row.Extents.Count; part++)
        {
            var extent = Row.Extents[part];
            if (!IsHeaderOf(part, bytes[..Read(part, extent.Offset, bytes)]))
            {
                throw new ExtentDamagedException(
                    $"the extent header at {extent.Offset} of segment {_segments[part].Number:x8} is not that of shard {Row.Shard.Key}");
            }
        }
    }

    /// <summary>As <see cref="CheckHeaders"/>, but it does not hold up its thread while the disk is slow.</summary>
    public async ValueTask<bool> HasHeadersAsync()
    {
        var bytes = new byte[ExtentHeader.Bytes];
        try
        {
            for (var part = 0; part < Row.Extents.Count; part++)
            {
                var read = await _segments[part].File.ReadAsync(Row.Extents[part].Offset, bytes).ConfigureAwait(false);
                if (!IsHeaderOf(part, bytes.AsSpan(0, read)))
                    return false;
            }
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Lets go of the segments. No read may be under way.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        Release(Row, _segments);
    }

    /// <summary>Ends the reads of the first extents of a row, one for each segment given.</summary>
    internal static void Release(IndexRow row, ReadOnlySpan<Segment> segments)
    {
        for (var part = 0; part < segments.Length; part++)
            segments[part].Release(row.Extents[part].Offset);
    }

    /// <summary>Reads the header and the bytes of a shard of one extent together. False if either is damaged.</summary>
    internal async ValueTask<bool> TryReadWholeAsync(byte[] buffer)
    {
        int length = ExtentHeader.Bytes + (int)Length;
        try
        {
            int read = await _segments[0].File.ReadAsync(Row.Extents[0].Offset, buffer.AsMemory(0, length)).ConfigureAwait(false);
            return read == length && IsHeaderOf(0, buffer.AsSpan(0, ExtentHeader.Bytes));
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Lets the disk fetch a range, up to the end of its extent. Returns the bytes that this covers.</summary>
    internal long ReadAhead(long offset, long length)
    {
        if (!TryMap(offset, out var part, out var at, out var left))
            return length;
        _segments[part].File.ReadAhead(at, Math.Min(left, length));
        return Math.Min(left, length);
    }

    private bool IsHeaderOf(int part, ReadOnlySpan<byte> bytes) =>
        bytes.Length == ExtentHeader.Bytes && ExtentHeader.TryDecode(bytes, out var header)
        && header.Shard == Row.Shard && header.Part == part && header.Length == Row.Extents[part].Length;

    private bool TryMap(long offset, out int part, out long at, out long left)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        for (part = 0; part < Row.Extents.Count; part++)
        {
            var extent = Row.Extents[part];
            if (offset < extent.Length)
            {
                at = extent.Offset + ExtentHeader.Bytes + offset;
                left = extent.Length - offset;
                return true;
            }
            offset -= extent.Length;
        }
        at = left = 0;
        return false;
    }

    private int Read(int part, long at, Span<byte> buffer)
    {
        try
        {
            return _segments[part].File.Read(at, buffer);
        }
        catch (IOException e)
        {
            throw Unreadable(part, e);
        }
    }

    // Report it as damage, so that the shard is healed now and not only after the next scrub.
    private ExtentDamagedException Unreadable(int part, IOException e) =>
        new($"segment {_segments[part].Number:x8} cannot be read for shard {Row.Shard.Key}: {e.Message}", e);

    private ExtentDamagedException Short(int part) =>
        new($"segment {_segments[part].Number:x8} ends before shard {Row.Shard.Key} does");
}
