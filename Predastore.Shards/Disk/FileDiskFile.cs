using Microsoft.Win32.SafeHandles;

namespace Predastore.Shards.Disk;

/// <summary>One open file of <see cref="FileDisk"/>: pread and pwrite, so threads share it without a position.</summary>
internal sealed partial class FileDiskFile : IDiskFile
{
    private const int ZeroBytes = 1 << 16;

    private readonly string _path;
    private readonly SafeFileHandle _handle;
    private readonly DirectWriter _direct;
    private volatile string? _syncFailure;

    internal FileDiskFile(string path, SafeFileHandle handle)
    {
        _path = path;
        _handle = handle;
        _direct = new DirectWriter(handle, path);
    }

    public long Length => RandomAccess.GetLength(_handle);

    public int Read(long offset, Span<byte> buffer)
    {
        var total = 0;
        while (total < buffer.Length)
        {
            var read = RandomAccess.Read(_handle, buffer[total..], offset + total);
            if (read == 0)
                break;
            total += read;
        }
        return total;
    }

    public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
    {
        // An asynchronous read changes the thread, which costs more than a copy from the page cache.
        var total = NativeDisk.ReadCached(_handle, offset, buffer.Span);
        while (total < buffer.Length)
        {
            var read = await RandomAccess.ReadAsync(_handle, buffer[total..], offset + total, cancel).ConfigureAwait(false);
            if (read == 0)
                break;
            total += read;
        }
        return total;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(_handle, bytes, offset);
        }
        catch (IOException e) when (NativeDisk.IsFull(e))
        {
            throw Full(e);
        }
    }

    public bool WriteDirect(long offset, ReadOnlySpan<byte> pages)
    {
        var written = _direct.Write(offset, pages);
        Write(offset + written, pages[written..]);
        return written == pages.Length;
    }

    public void StartWriteBack(long offset, long length) => NativeDisk.StartWriteBack(_handle, offset, length);

    public void Allocate(long offset, long length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(length);
        if (!NativeDisk.TryAllocate(_handle, _path, offset, length) && Length < offset + length)
            SetLength(offset + length);
    }

    public bool PunchHole(long offset, long length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(length);
        if (NativeDisk.TryPunchHole(_handle, _path, offset, length))
            return true;
        // The file system cannot punch holes. Write zeros instead, because the range must read as zeros.
        var zeros = new byte[Math.Min(length, ZeroBytes)];
        var end = Math.Min(offset + length, Length);
        for (var at = offset; at < end; at += zeros.Length)
            Write(at, zeros.AsSpan(0, (int)Math.Min(zeros.Length, end - at)));
        return false;
    }

    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(_handle, length);
        }
        catch (IOException e) when (NativeDisk.IsFull(e))
        {
            throw Full(e);
        }
    }

    public void Sync()
    {
        // After a failed fdatasync the kernel has marked the lost pages clean: a second call would succeed over lost data.
        if (_syncFailure is { } failure)
            throw new IOException($"{_path}: an earlier sync failed ({failure}); later writes may be lost");
        try
        {
            NativeDisk.SyncData(_handle, _path);
            WorkCounter.Syncs.Add();
        }
        catch (IOException e)
        {
            _syncFailure = e.Message;
            throw;
        }
    }

    public void Dispose() => _handle.Dispose();

    private DiskFullException Full(IOException e) => new($"the disk is full: cannot write {_path}", e);
}
