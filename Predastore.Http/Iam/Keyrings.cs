using Predastore.Http.Identity;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>The keyring of the cluster, and Vault for keys whose names begin with <see cref="VaultKeyring.Prefix"/>.</summary>
/// <param name="stored">The keyring of the cluster.</param>
/// <param name="vault">Null if the cluster file names no Vault.</param>
internal sealed class Keyrings(IKeyring stored, VaultKeyring? vault) : IKeyring
{
    /// <inheritdoc/>
    public Task<byte[]> WrapAsync(string name, InnerKey key, ReadOnlyMemory<byte> context, CancellationToken cancel)
        => (vault is not null && name.StartsWith(VaultKeyring.Prefix, StringComparison.Ordinal) ? vault : stored).WrapAsync(name, key, context, cancel);

    /// <inheritdoc/>
    public Task<InnerKey> UnwrapAsync(string name, ReadOnlyMemory<byte> wrapped, ReadOnlyMemory<byte> context, CancellationToken cancel)
    {
        // The cluster may have a key of such a name from before it had a Vault.
        if (!VaultKeyring.HasWrapped(wrapped.Span))
            return stored.UnwrapAsync(name, wrapped, context, cancel);
        return vault?.UnwrapAsync(name, wrapped, context, cancel)
            ?? throw S3Error.KmsNotFound.Because($"The key '{name}' is in Vault, and the cluster file of this node has no [vault].");
    }
}
