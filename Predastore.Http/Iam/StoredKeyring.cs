using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;
using Predastore.Shards.Caching;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>
/// The keyring of the cluster: rows of the metadata group, wrapped under the master key. So every node has it, and it survives what the metadata
/// survives. A row is read again after a change of identities, so a disabled key seals nothing from the next request on.
/// </summary>
internal sealed class StoredKeyring(Gate gate) : IKeyring
{
    private const string Purpose = "predastore/1/kms-key/";
    private const int KeysMax = 10_000;

    private readonly IamApi _api = new(gate);
    private readonly BoundedCache<string, (IdentityRow Row, ulong HeededAt)> _keys = new(KeysMax);

    /// <inheritdoc/>
    public async Task<byte[]> WrapAsync(string name, InnerKey key, ReadOnlyMemory<byte> context, CancellationToken cancel)
    {
        IdentityRow? row = await FindAsync(name, cancel);
        if (row is null && KeyName.IsValid(name) && gate.ImplicitKmsKeys.Contains(name))
        {
            await CreateAsync(name, cancel);
            row = await FindAsync(name, cancel);
        }

        if (row is null)
            throw NotFound(name);
        if (row.Inactive)
            throw S3Error.KmsDisabled.Because($"The key {name} is disabled.");
        return Use(row, secret => key.Wrap(secret, PurposeOf(context)));
    }

    /// <inheritdoc/>
    public async Task<InnerKey> UnwrapAsync(string name, ReadOnlyMemory<byte> wrapped, ReadOnlyMemory<byte> context, CancellationToken cancel)
    {
        IdentityRow? row = await FindAsync(name, cancel);
        return (row is null ? null : TryUnwrap(row))
            ?? await TwinKeys.OfAsync(gate.Store, name, cancel).Select(TryUnwrap)
                .FirstOrDefaultAsync(key => key is not null, cancel)
            ?? throw (row is null
                ? NotFound(name)
                : new StoreException(
                    StoreFailure.Damaged, $"The object's data key cannot be decrypted with the KMS key {name}."));

        InnerKey? TryUnwrap(IdentityRow key) => Use(key, secret => InnerKey.TryUnwrap(wrapped.Span, secret, PurposeOf(context)));
    }

    private static string PurposeOf(ReadOnlyMemory<byte> context) => Purpose + Convert.ToHexStringLower(SHA256.HashData(context.Span));

    private static S3Exception NotFound(string name)
        => S3Error.KmsNotFound.Because(
            $"Key '{name}' does not exist. An administrator can add it with 's3d admin encryption-key add'.");

    private T Use<T>(IdentityRow row, Func<byte[], T> use)
    {
        byte[] secret = gate.Masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span);
        try
        {
            return use(secret);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(secret);
        }
    }

    private async Task<IdentityRow?> FindAsync(string name, CancellationToken cancel)
    {
        if (!KeyName.IsValid(name))
            return null;
        ulong heededAt = gate.Identities.HeededAt;
        if (_keys.TryGet(name, out (IdentityRow Row, ulong HeededAt) known) && known.HeededAt == heededAt)
            return known.Row;
        var query = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityEncryptionKey, Id = name } } };
        QueryResult found = await gate.Store.QueryAsync(new Query { FindIdentities = query }, cancel);
        if (found.Identities[0] is not { Id.Length: > 0 } row)
            return null;
        _keys.Set(name, (row, heededAt));
        return row;
    }

    private async Task CreateAsync(string name, CancellationToken cancel)
    {
        IamCaller caller = IamCaller.OfStore("", "the first use of the key");
        var parameters = new Dictionary<string, string> { [EncryptionKeyActions.Name] = name };
        try
        {
            await _api.RunAsync(caller, EncryptionKeyActions.Create, parameters, EncryptionKeyActions.All[EncryptionKeyActions.Create], cancel);
        }
        catch (IamError error) when (error.Code == "EntityAlreadyExists")
        {
            // Another request was faster.
        }
    }
}
