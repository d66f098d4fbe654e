using Predastore.Shards.Disk;

namespace Predastore.Shards.Metrics;

/// <summary>The files of a node. Every call below the directory of a data disk feeds that disk's monitor. Thread-safe.</summary>
public sealed class MonitoredDisk(IDisk inner) : IDisk
{
    private readonly Lock _lock = new();
    private volatile (string Directory, DiskMonitor Monitor)[] _disks = [];

    /// <summary>Gives a directory a monitor. Open files keep the previous one, as they may be on a replaced drive.</summary>
    public void Attach(string directory, DiskMonitor monitor)
    {
        string root = Path.TrimEndingDirectorySeparator(directory);
        lock (_lock)
            _disks = [.. _disks.Where(disk => disk.Directory != root), (root, monitor)];
    }

    public IDiskFile Open(string path, DiskOpenMode mode) => MonitorOf(path) is { } monitor
        ? new MonitoredFile(monitor.Watch(path, () => inner.Open(path, mode)), path, monitor)
        : inner.Open(path, mode);

    public bool Exists(string path) => Watch(path, () => inner.Exists(path));

    public void CreateDirectory(string path) => Watch(path, () => inner.CreateDirectory(path));

    public void DeleteFile(string path) => Watch(path, () => inner.DeleteFile(path));

    public void DeleteDirectory(string path) => Watch(path, () => inner.DeleteDirectory(path));

    public void Rename(string from, string to) => Watch(to, () => inner.Rename(from, to));

    public IReadOnlyList<string> List(string directory) => Watch(directory, () => inner.List(directory));

    public void SyncDirectory(string path) => Watch(path, () => inner.SyncDirectory(path));

    public DiskSpace Space(string path) => Watch(path, () => inner.Space(path));

    // It also waits for the files of other programs.
    public void SyncFileSystem(string path) => inner.SyncFileSystem(path);

    // A walk of many files may take long on a healthy disk.
    public long UsedBytes(string path) => inner.UsedBytes(path);

    public long PolledBytes(string path) => inner.PolledBytes(path);

    public ulong? StampOf(string path) => Watch(path, () => inner.StampOf(path));

    private T Watch<T>(string path, Func<T> call) => MonitorOf(path) is { } monitor ? monitor.Watch(path, call) : call();

    private void Watch(string path, Action call)
    {
        if (MonitorOf(path) is { } monitor)
            monitor.Watch(path, call);
        else
            call();
    }

    private DiskMonitor? MonitorOf(string path)
    {
        foreach ((string directory, DiskMonitor monitor) in _disks)
        {
            if (path.StartsWith(directory, StringComparison.Ordinal)
                && (path.Length == directory.Length || path[directory.Length] == Path.DirectorySeparatorChar))
                return monitor;
        }

        return null;
    }
}
