using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Remotes;

/// <summary>
/// A client's SSE-C key for a version in a remote, and the encryption parameters that the version gets on this cluster.
/// </summary>
public sealed class ClientKey(byte[] bytes, InnerSeal seal, InnerKey inner) : IDisposable
{
    /// <summary>The raw key. It is sent to the remote, and never stored.</summary>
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
