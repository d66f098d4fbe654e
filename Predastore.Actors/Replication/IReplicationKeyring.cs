using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Replication;

/// <summary>
/// The keyring, for versions with SSE-KMS. Their bytes travel as they are stored, and only the inner key is wrapped anew. Each
/// member throws <see cref="ReplicationException"/> if a key is missing or disabled. Thread-safe.
/// </summary>
public interface IReplicationKeyring
{
    /// <summary>The seal with its inner key wrapped under the secret of the remote.</summary>
    Task<InnerSeal> ExportAsync(InnerSeal seal, RemoteRow remote, CancellationToken cancel);

    /// <summary>An exported seal with its inner key wrapped by the key of this cluster that it names.</summary>
    Task<InnerSeal> ImportAsync(InnerSeal seal, ReplicationKeyRow key, CancellationToken cancel);

    /// <summary>The inner key, for a target that needs the plain bytes. The caller disposes it.</summary>
    Task<InnerKey> OpenAsync(InnerSeal seal, CancellationToken cancel);
}
