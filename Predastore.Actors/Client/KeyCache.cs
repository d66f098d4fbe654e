using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Caching;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Client;

/// <summary>Caches unwrapped bucket keys. Thread-safe.</summary>
public sealed class KeyCache(MasterKeys masters) : IDisposable
{
    private const int KeysMax = 4096;

    private readonly BoundedCache<(ulong Bucket, uint Version), BucketKey> _keys = new(KeysMax);

    /// <summary>A new bucket key, wrapped for its row.</summary>
    public WrappedKey NewBucketKey(uint version)
    {
        using BucketKey key = BucketKey.Generate(version);
        return new WrappedKey { KeyVersion = version, Blob = ByteString.CopyFrom(masters.WrapBucketKey(key)) };
    }

    /// <summary>Wraps a data key for a bucket, under its newest key.</summary>
    public WrappedKey Wrap(BucketRow bucket, DataKey key)
    {
        WrappedKey newest = bucket.Keys[^1];
        return new WrappedKey
        {
            BucketId = bucket.Id,
            KeyVersion = newest.KeyVersion,
            Blob = ByteString.CopyFrom(Find(bucket, newest.KeyVersion).WrapDataKey(key)),
        };
    }

    /// <summary>Unwraps the data key of a row that this bucket refers to. The caller disposes it.</summary>
    /// <exception cref="StoreException">The row holds no key for the bucket, or it cannot be unwrapped.</exception>
    public DataKey Unwrap(BucketRow bucket, IEnumerable<WrappedKey> keys)
        => Unwrap(bucket, keys.FirstOrDefault(key => key.BucketId == bucket.Id)
            ?? throw new StoreException(StoreFailure.Damaged, $"The data record has no key for bucket {bucket.Name}."));

    /// <summary>Unwraps one data key of a bucket. The caller disposes it.</summary>
    public DataKey Unwrap(BucketRow bucket, WrappedKey key)
    {
        try
        {
            return Find(bucket, key.KeyVersion).UnwrapDataKey(key.Blob.Span);
        }
        catch (KeyUnwrapException error)
        {
            throw new StoreException(StoreFailure.Damaged, $"A data key of bucket {bucket.Name} cannot be unwrapped.", error);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _keys.Clear();

    private BucketKey Find(BucketRow bucket, uint version)
    {
        if (_keys.TryGet((bucket.Id, version), out BucketKey? found))
            return found;
        WrappedKey wrapped = bucket.Keys.FirstOrDefault(key => key.KeyVersion == version)
            ?? throw new StoreException(StoreFailure.Damaged, $"Bucket {bucket.Name} has no key version {version}.");
        BucketKey key;
        try
        {
            key = masters.UnwrapBucketKey(wrapped.Blob.Span, version);
        }
        catch (KeyUnwrapException error)
        {
            throw new StoreException(StoreFailure.Damaged, $"The key of bucket {bucket.Name} cannot be unwrapped.", error);
        }

        // The cache does not zero the keys that it drops, because others may still use them.
        _keys.Set((bucket.Id, version), key);
        return key;
    }
}
