using Predastore.Shards.Disk;

namespace Predastore.Shards.Metrics;

/// <summary>One open file of a <see cref="MonitoredDisk"/>.</summary>
internal sealed class MonitoredFile(IDiskFile inner, string path, DiskMonitor monitor) : IDiskFile
{
    public long Length => monitor.Watch(path, () => inner.Length);

    public int Read(long offset, Span<byte> buffer)
    {
        using RunningCalls.Running call = monitor.Health.Calls.Begin();
        long begun = monitor.Metrics.Begin();
        try
        {
            int read = inner.Read(offset, buffer);
            monitor.Metrics.Read(begun);
            return read;
        }
        catch (Exception error) when (monitor.Note(error, path, offset))
        {
            throw;
        }
    }

    public int ReadCached(long offset, Span<byte> buffer) => inner.ReadCached(offset, buffer);

    public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
    {
        long begun = monitor.Metrics.Begin();
        int cached = inner.ReadCached(offset, buffer.Span);
        Memory<byte> rest = buffer[cached..];
        if (!rest.IsEmpty)
            return cached + await monitor.Threads.ReadAsync(this, offset + cached, rest, cancel).ConfigureAwait(false);
        monitor.Metrics.Read(begun);
        return cached;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes) => Write(offset, bytes, direct: false);

    public bool WriteDirect(long offset, ReadOnlySpan<byte> pages) => Write(offset, pages, direct: true);

    // The kernel blocks this call while the drive's queue is full. It is only a hint, so nobody waits for it.
    public void ReadAhead(long offset, long length) => _ = monitor.Threads.Reads.RunAsync(() =>
    {
        inner.ReadAhead(offset, length);
        return true;
    }, CancellationToken.None);

    public void DropCache() => monitor.Watch(path, inner.DropCache);

    public void StartWriteBack(long offset, long length) => monitor.Watch(path, () => inner.StartWriteBack(offset, length));

    public void Allocate(long offset, long length) => monitor.Watch(path, () => inner.Allocate(offset, length));

    public bool PunchHole(long offset, long length) => monitor.Watch(path, () => inner.PunchHole(offset, length));

    public void SetLength(long length) => monitor.Watch(path, () => inner.SetLength(length));

    public void Sync()
    {
        long begun = monitor.Metrics.Begin();
        monitor.Watch(path, inner.Sync);
        monitor.Metrics.Synced(begun);
    }

    public void Dispose() => inner.Dispose();

    private bool Write(long offset, ReadOnlySpan<byte> bytes, bool direct)
    {
        using RunningCalls.Running call = monitor.Health.Calls.Begin();
        long begun = monitor.Metrics.Begin();
        try
        {
            if (direct)
                direct = inner.WriteDirect(offset, bytes);
            else
                inner.Write(offset, bytes);
            monitor.Metrics.Wrote(begun);
            return direct;
        }
        catch (Exception error) when (monitor.Note(error, path, offset))
        {
            throw;
        }
    }
}
