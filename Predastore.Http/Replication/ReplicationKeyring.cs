using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>
/// Transfers the inner keys of SSE-KMS from one keyring to another. In transit they are wrapped under the secret of the
/// replication key, so a proxy that terminates TLS cannot decrypt them. SSE-C needs no key of a cluster, and passes unchanged.
/// Thread-safe.
/// </summary>
internal sealed class ReplicationKeyring(IKeyring keyring, MasterKeys masters) : IReplicationKeyring
{
    public async Task<InnerSeal> ExportAsync(InnerSeal seal, RemoteRow remote, CancellationToken cancel)
    {
        if (seal.Kind != InnerSealKind.InnerSealKms)
            return seal;
        using InnerKey inner = await OpenAsync(seal, cancel);
        byte[] wrapped = inner.Wrap(ReplicationSecrets.Of(masters, remote.Secret), PurposeOf(seal));
        return new InnerSeal(seal) { Key = ByteString.CopyFrom(wrapped) };
    }

    public async Task<InnerSeal> ImportAsync(InnerSeal seal, ReplicationKeyRow key, CancellationToken cancel)
    {
        if (seal.Kind != InnerSealKind.InnerSealKms)
            return seal;
        using InnerKey inner = await GuardAsync("target", () => Task.FromResult(
            InnerKey.TryUnwrap(seal.Key.Span, ReplicationSecrets.Of(masters, key.Secret), PurposeOf(seal))
            ?? throw new ReplicationException(
                ReplicationFaultKind.Key, "The key of the object was not wrapped for this replication key.")));
        byte[] wrapped = await GuardAsync(
            "target", () => keyring.WrapAsync(KeyName.Of(seal.KeyId), inner, seal.Context.Memory, cancel));
        return new InnerSeal(seal) { Key = ByteString.CopyFrom(wrapped) };
    }

    public Task<InnerKey> OpenAsync(InnerSeal seal, CancellationToken cancel) => seal.Kind == InnerSealKind.InnerSealKms
        ? GuardAsync("source", () => keyring.UnwrapAsync(KeyName.Of(seal.KeyId), seal.Key.Memory, seal.Context.Memory, cancel))
        : throw new ReplicationException(
            ReplicationFaultKind.Unsupported, "Only the client has the key of an object with SSE-C.");

    private static string PurposeOf(InnerSeal seal)
        => $"predastore/1/link-inner-key/{Convert.ToHexStringLower(SHA256.HashData(seal.Context.Span))}";

    private static async Task<T> GuardAsync<T>(string side, Func<Task<T>> use)
    {
        try
        {
            return await use();
        }
        catch (Exception error) when (error is S3Exception or IamError or KeyUnwrapException
            or StoreException { Failure: StoreFailure.Damaged })
        {
            ReplicationFaultKind fault = error is S3Exception { Error.Status: >= 500 }
                ? ReplicationFaultKind.Unreachable
                : ReplicationFaultKind.Key;
            throw new ReplicationException(
                fault, $"The {side} cannot use the key of an object with SSE-KMS. {error.Message}", error);
        }
    }
}
