using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Replication;

/// <summary>
/// The keyring, for versions with SSE-KMS. Their data is replicated as stored, and only the inner key is rewrapped. Each member
/// throws <see cref="ReplicationException"/> if a key is missing or disabled. Thread-safe.
/// </summary>
public interface IReplicationKeyring
{
    /// <summary>At the source: rewraps the inner key under the secret of the remote.</summary>
    Task<InnerSeal> ExportAsync(InnerSeal seal, RemoteRow remote, CancellationToken cancel);

    /// <summary>At the target: rewraps an exported inner key under the KMS key that it names.</summary>
    Task<InnerSeal> ImportAsync(InnerSeal seal, ReplicationKeyRow key, CancellationToken cancel);

    /// <summary>Decrypts the inner key, for a target that needs plaintext. The caller disposes it.</summary>
    Task<InnerKey> OpenAsync(InnerSeal seal, CancellationToken cancel);
}
