using Predastore.Shards.Caching;

namespace Predastore.Http.Auth;

/// <summary>Signing keys by scope: four HMACs saved per request. Thread-safe.</summary>
public sealed class SigningKeyCache
{
    private const int KeysMax = 1024;

    private readonly BoundedCache<(string Id, string Scope), (string Secret, byte[] Key)> _keys = new(KeysMax);

    /// <summary>The key of a known access key. An entry of an older secret is made anew.</summary>
    public byte[] Get(AccessKey key, in CredentialScope scope)
    {
        (string, string) at = (key.Id, scope.Scope);
        if (_keys.TryGet(at, out (string Secret, byte[] Key) found) && found.Secret == key.Secret)
            return found.Key;
        byte[] made = SigV4.SigningKey(key.Secret, scope.Date, scope.Region, scope.Service);
        _keys.Set(at, (key.Secret, made));
        return made;
    }
}
