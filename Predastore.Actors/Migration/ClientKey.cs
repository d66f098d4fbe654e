using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Migration;

/// <summary>
/// The key that a client brings for a version in the old store (SSE-C), and the seal that the version gets here.
/// </summary>
public sealed class ClientKey(byte[] bytes, InnerSeal seal, InnerKey inner) : IDisposable
{
    /// <summary>The key itself. It goes to the old store, and is never stored.</summary>
    public ReadOnlySpan<byte> Bytes => bytes;

    internal InnerSeal Seal => seal;

    internal InnerKey Inner => inner;

    /// <inheritdoc/>
    public void Dispose()
    {
        CryptographicOperations.ZeroMemory(bytes);
        inner.Dispose();
    }
}
