using Predastore.Shards.Caching;

namespace Predastore.Http.Identity.Vault;

/// <summary>Data keys that were used a moment ago. Many requests that need the same one ask Vault once. Thread-safe.</summary>
internal sealed class KeptKeys(TimeProvider time)
{
    private const int KeysMax = 10_000;

    private readonly Lock _lock = new();
    private readonly BoundedCache<string, (Task<VaultDataKey> Key, long At)> _keys = new(KeysMax);

    /// <summary>The key of that id.</summary>
    /// <param name="id">Names it.</param>
    /// <param name="ask">Asks Vault for it. It ends by itself, whoever waits.</param>
    /// <param name="cancel">Ends the wait.</param>
    public Task<VaultDataKey> FindAsync(string id, Func<Task<VaultDataKey>> ask, CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_keys.TryGet(id, out (Task<VaultDataKey> Key, long At) known)
                && !known.Key.IsFaulted && time.GetElapsedTime(known.At) < VaultKeyring.KeptFor)
                return known.Key.WaitAsync(cancel);
            Task<VaultDataKey> key = ask();
            _keys.Set(id, (key, time.GetTimestamp()));
            return key.WaitAsync(cancel);
        }
    }
}
