using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity;

/// <summary>Named keys that wrap the inner keys of objects (SSE-KMS). They never leave it. Thread-safe.</summary>
public interface IKeyring
{
    /// <summary>Wraps an inner key.</summary>
    /// <param name="name">Name of the key that wraps it.</param>
    /// <param name="key">The inner key.</param>
    /// <param name="context">Encryption context: the same bytes are needed to unwrap it.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">There is no such key, or it is disabled.</exception>
    Task<byte[]> WrapAsync(string name, InnerKey key, ReadOnlyMemory<byte> context, CancellationToken cancel);

    /// <summary>Unwraps an inner key, also with a disabled key. The caller disposes it.</summary>
    /// <param name="name">Name of the key that wrapped it.</param>
    /// <param name="wrapped">What <see cref="WrapAsync"/> made.</param>
    /// <param name="context">The context from then.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">There is no such key.</exception>
    Task<InnerKey> UnwrapAsync(string name, ReadOnlyMemory<byte> wrapped, ReadOnlyMemory<byte> context, CancellationToken cancel);
}
