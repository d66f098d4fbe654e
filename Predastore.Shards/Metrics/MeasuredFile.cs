using Predastore.Shards.Disk;

namespace Predastore.Shards.Metrics;

/// <summary>One open file of <see cref="MeasuredDisk"/>.</summary>
internal sealed class MeasuredFile(IDiskFile inner, DiskMetrics.OfStorage metrics) : IDiskFile
{
    public long Length => inner.Length;

    public int Read(long offset, Span<byte> buffer)
    {
        long begun = metrics.Begin();
        try
        {
            int read = inner.Read(offset, buffer);
            metrics.Read(begun);
            return read;
        }
        catch (IOException error)
        {
            metrics.Failed(error);
            throw;
        }
    }

    public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
        => metrics.Begin() is not 0 and var begun ? MeasureReadAsync(begun, offset, buffer, cancel) : inner.ReadAsync(offset, buffer, cancel);

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        long begun = metrics.Begin();
        try
        {
            inner.Write(offset, bytes);
            metrics.Wrote(begun);
        }
        catch (IOException error)
        {
            metrics.Failed(error);
            throw;
        }
    }

    public ValueTask WriteAsync(long offset, ReadOnlyMemory<byte> bytes, CancellationToken cancel = default)
        => metrics.Begin() is not 0 and var begun ? MeasureWriteAsync(begun, offset, bytes, cancel) : inner.WriteAsync(offset, bytes, cancel);

    public void ReadAhead(long offset, long length) => inner.ReadAhead(offset, length);

    public void StartWriteBack(long offset, long length) => inner.StartWriteBack(offset, length);

    public void Allocate(long offset, long length) => Watch(() => inner.Allocate(offset, length));

    public bool PunchHole(long offset, long length)
    {
        bool freed = false;
        Watch(() => freed = inner.PunchHole(offset, length));
        return freed;
    }

    public void SetLength(long length) => Watch(() => inner.SetLength(length));

    public void Sync()
    {
        long begun = metrics.Begin();
        try
        {
            inner.Sync();
            metrics.Synced(begun);
        }
        catch (IOException error)
        {
            metrics.Failed(error);
            throw;
        }
    }

    public void Dispose() => inner.Dispose();

    private async ValueTask<int> MeasureReadAsync(long begun, long offset, Memory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            int read = await inner.ReadAsync(offset, buffer, cancel).ConfigureAwait(false);
            metrics.Read(begun);
            return read;
        }
        catch (IOException error)
        {
            metrics.Failed(error);
            throw;
        }
    }

    private async ValueTask MeasureWriteAsync(long begun, long offset, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        try
        {
            await inner.WriteAsync(offset, bytes, cancel).ConfigureAwait(false);
            metrics.Wrote(begun);
        }
        catch (IOException error)
        {
            metrics.Failed(error);
            throw;
        }
    }

    private void Watch(Action change)
    {
        try
        {
            change();
        }
        catch (IOException error)
        {
            metrics.Failed(error);
            throw;
        }
    }
}
