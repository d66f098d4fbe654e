using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// The last keys with many versions or parts. Without them, each version and each part would read all metadata of its key from
/// every drive. No deletion is decided on them. Thread-safe.
/// </summary>
internal sealed class RecentKeys(TimeProvider time)
{
    private const long FileBytesMax = 8 << 20;
    private const int KeysMax = 32;

    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(20);

    // The oldest comes first.
    private readonly List<(string Bucket, StoredKey Key, long At)> _keys = [];

    public StoredKey? Find(string bucket, string key)
    {
        lock (_keys)
        {
            _keys.RemoveAll(one => time.GetElapsedTime(one.At) > AgeMax);
            return _keys.Find(one => one.Bucket == bucket && one.Key.Key == key).Key;
        }
    }

    public void Add(string bucket, StoredKey key)
    {
        if (key.Versions is [] or [{ Version.Parts.Count: <= 1 }])
            return;
        lock (_keys)
        {
            if (_keys.Exists(one => one.Key == key))
                return;
            _keys.RemoveAll(one => one.Bucket == bucket && one.Key.Key == key.Key);
            _keys.Add((bucket, key, time.GetTimestamp()));
            while (_keys.Count > KeysMax || (_keys.Count > 1 && _keys.Sum(one => BytesOf(one.Key)) > FileBytesMax))
                _keys.RemoveAt(0);
        }
    }

    public void Forget(StoredKey key)
    {
        lock (_keys)
            _keys.RemoveAll(one => one.Key == key);
    }

    private static long BytesOf(StoredKey key) => key.Sets.SelectMany(set => set.Files).Sum(file => file?.Versions.Length ?? 0L);
}
