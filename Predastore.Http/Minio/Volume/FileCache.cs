namespace Predastore.Http.Minio.Volume;

/// <summary>Keeps what was parsed from a few large files or directories, until they are modified. Thread-safe.</summary>
internal sealed class FileCache<T>(int capacity, Func<T, bool> isLarge)
    where T : class
{
    // The least recently used entry comes first.
    private readonly OrderedDictionary<string, (DateTime Modified, T Value)> _entries = [];

    public T Get(FileSystemInfo file, Func<T> read)
    {
        DateTime modified = file.LastWriteTimeUtc;
        lock (_entries)
        {
            if (_entries.Remove(file.FullName, out (DateTime Modified, T Value) entry) && entry.Modified == modified)
                return (_entries[file.FullName] = entry).Value;
        }

        T value = read();
        if (!isLarge(value))
            return value;
        lock (_entries)
        {
            _entries[file.FullName] = (modified, value);
            if (_entries.Count > capacity)
                _entries.RemoveAt(0);
        }

        return value;
    }
}
