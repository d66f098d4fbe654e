using Predastore.Shards;

namespace Predastore.Host.Files;

/// <summary>
/// The lock file of a data directory. An open file keeps a lazily unmounted file system alive, so that it can be neither repaired
/// nor mounted afresh. The file is therefore closed while its path is gone, and locked again when the path returns. Thread-safe.
/// </summary>
internal sealed class HeldLock : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly string _path;
    private readonly Func<FileStream?> _lockAgain;
    private readonly ITimer _timer;
    private FileStream? _file;
    private int _checking;
    private volatile bool _disposed;

    public HeldLock(FileStream file, Func<FileStream?> lockAgain, TimeProvider time)
    {
        (_file, _path, _lockAgain) = (file, file.Name, lockAgain);
        _timer = time.CreateAlignedTimer(Check, Interval);
    }

    public void Dispose()
    {
        _disposed = true;
        _timer.Dispose();
        Close();
    }

    private void Close() => Interlocked.Exchange(ref _file, null)?.Dispose();

    private void Check()
    {
        // A disk that hangs gets one thread at most.
        if (Interlocked.Exchange(ref _checking, 1) != 0)
            return;
        try
        {
            bool exists = File.Exists(_path);
            if (exists)
                _file ??= _lockAgain();
            if (!exists || _disposed)
                Close();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The disk still fails. Its databases have locks of their own.
        }
        finally
        {
            Volatile.Write(ref _checking, 0);
        }
    }
}
