using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// Collects a shard in buffers of about 1 MiB. A thread of the disk writes one buffer while the next one fills, so the error of a
/// write surfaces in a later call. A small shard, or the short end of a large one, is left to the thread that commits it, because
/// another change of threads would cost more than the write. A hung write keeps its buffer, so it never stores foreign bytes.
/// One caller at a time, but <see cref="Dispose"/> may come at any moment.
/// </summary>
public sealed class ShardCollector(ExtentWriter writer, DiskThreads threads, WriteBuffers buffers) : IDisposable
{
    // 1 MiB with the headers and tags of its fragments, so that no frame is split.
    private const int BufferBytes = (1 << 20) + (6 << 10);

    private readonly Lock _lock = new();
    private Buffer? _filling;

    // Waits for a thread. Whoever takes it out of this field returns it.
    private Buffer? _queued;
    private Task _write = Task.CompletedTask;
    private long _received;
    private bool _lent;
    private bool _disposed;

    /// <inheritdoc cref="Protocol.IShardSink.GetBuffer"/>
    public Memory<byte> GetBuffer()
    {
        lock (_lock)
        {
            Memory<byte> room = Room();
            _lent = !room.IsEmpty;
            return room;
        }
    }

    /// <summary>Appends. The bytes are the caller's again on return.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        if (_write.IsFaulted)
            await _write.ConfigureAwait(false);
        while (!bytes.IsEmpty)
        {
            int taken = Collect(bytes.Span);
            bytes = bytes[taken..];
            if (_filling is not { } buffer)
            {
                await WrittenAsync(cancel).ConfigureAwait(false);
                await threads.WriteAsync(bytes, step => writer.Write(step), cancel).ConfigureAwait(false);
                _received += bytes.Length;
                return;
            }

            if (buffer.Room.IsEmpty && (!buffer.IsSmall || !bytes.IsEmpty))
                await StartWriteAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Writes all but what is left to <see cref="Complete"/>.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        if (_filling is { IsSmall: false })
            await StartWriteAsync(cancel).ConfigureAwait(false);
        await WrittenAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Writes the rest on this thread, and completes the writer. Call <see cref="FlushAsync"/> first.</summary>
    public void Complete()
    {
        Write(Take(ref _filling));
        writer.Complete();
    }

    /// <summary>Returns the buffers without waiting for the disk. The writer stays the caller's.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;

            // A read from the network that has failed may still write into its buffer.
            if (Take(ref _filling) is { } filling)
                buffers.Return(filling.Array, mayBeInUse: _lent);
            if (Take(ref _queued) is { } queued)
                buffers.Return(queued.Array);
        }
    }

    private Memory<byte> Room()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return (_filling ??= TryRent())?.Room ?? default;
    }

    private Buffer? TryRent()
    {
        long left = writer.Request.SizeHint - _received;
        int capacity = left is > 0 and <= BufferBytes + (BufferBytes / 16) ? (int)left : BufferBytes;
        bool aligned = writer.IsDirect && capacity >= DirectAppender.BytesMin;
        return buffers.TryRent(capacity + (aligned ? DirectAppender.SlackBytes : 0)) is { } array
            ? new Buffer(array, aligned ? DirectAppender.StartIn(array, writer.LikelyOffsetOf(_received)) : 0, capacity)
            : null;
    }

    private int Collect(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            Span<byte> room = Room().Span;
            int count = Math.Min(room.Length, bytes.Length);
            if (bytes[..count] != room[..count])
                bytes[..count].CopyTo(room);
            _filling?.Count += count;
            _received += count;
            _lent = false;
            return count;
        }
    }

    private Task WrittenAsync(CancellationToken cancel) => threads.Writes.WaitAsync(_write, cancel);

    private async ValueTask StartWriteAsync(CancellationToken cancel)
    {
        await WrittenAsync(cancel).ConfigureAwait(false);
        lock (_lock)
            _queued = Take(ref _filling);
        _write = threads.Writes.Start(() => Write(Take(ref _queued)));
    }

    private Buffer? Take(ref Buffer? place)
    {
        lock (_lock)
            return Interlocked.Exchange(ref place, null);
    }

    private void Write(Buffer? buffer)
    {
        if (buffer is null)
            return;
        try
        {
            writer.Write(buffer.Bytes, ownsArray: true);
        }
        finally
        {
            buffers.Return(buffer.Array);
        }
    }

    private sealed class Buffer(byte[] array, int start, int capacity)
    {
        public byte[] Array => array;

        public int Count { get; set; }

        public bool IsSmall => Count <= WriteBuffers.SmallBytes;

        public Memory<byte> Bytes => array.AsMemory(start, Count);

        public Memory<byte> Room => array.AsMemory(start + Count, capacity - Count);
    }
}
