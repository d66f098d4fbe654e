using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Requests.Encryption;

/// <summary>Finds the inner seal that a request or its bucket asks for, and opens those of stored objects.</summary>
internal static class Seals
{
    /// <summary>The seal of a new object; null if only the cluster's keys seal it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bucket">Its bucket.</param>
    /// <param name="source">Seal of bytes that the new object could keep; null for none. Kept if the new seal has the same kind.</param>
    /// <exception cref="S3Exception">
    /// The headers are wrong, the bucket takes no keys of clients, there is no such key in the keyring, or older nodes may be in the cluster.
    /// </exception>
    public static async ValueTask<OpenSeal?> NewAsync(S3Request request, BucketRow bucket, OpenSeal? source = null)
    {
        DefaultEncryption? settings = request.Gate.Rules.Of(bucket).Encryption;
        using CustomerKey? customer = CustomerKey.Read(request, CustomerKey.Own);
        KmsHeaders? kms = customer is null ? KmsHeaders.Read(request, settings) : null;
        if (customer is null && kms is null)
            return null;
        if (customer is not null && settings is { BlocksCustomerKeys: true })
        {
            request.Denials.Write(request.RequestId, $"The encryption settings of bucket {bucket.Name} block SSE-C.");
            throw new S3Exception(S3Error.AccessDenied);
        }

        if (request.Store.FeatureLevel < Feature.InnerSeals)
            throw Upgrading.Refusal("could not read the object");
        InnerSealKind kind = customer is null ? InnerSealKind.InnerSealKms : InnerSealKind.InnerSealCustomer;
        bool keeps = source?.Row.Kind == kind;
        InnerKey key = keeps ? source!.Key.Copy() : InnerKey.Generate();
        try
        {
            InnerSeal row = customer is null ? await WrapAsync(request.Gate.Keyring, key, kms!, request.Cancel) : Wrap(key, customer);
            return new OpenSeal(row, key) { KeepsBytes = keeps, Salt = keeps ? source!.Row.Salt : OpenSeal.NewSalt() };
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>The seal of a new object that no client sends, as the settings of its bucket want it; null if only the cluster's keys seal it.</summary>
    /// <exception cref="S3Exception">There is no such key in the keyring.</exception>
    public static async ValueTask<OpenSeal?> ByDefaultAsync(IKeyring keyring, DefaultEncryption? settings, CancellationToken cancel)
    {
        if (settings?.KeyId is not { } keyId)
            return null;
        InnerKey key = InnerKey.Generate();
        try
        {
            return new OpenSeal(await WrapAsync(keyring, key, new KmsHeaders(keyId, [], settings.HasBucketKey), cancel), key);
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>The key with which a request reads, and a new seal under it; null if it brings none.</summary>
    public static ClientKey? OfMove(S3Request request)
    {
        bool isCopy = request.Header("x-amz-copy-source") is not null;
        using CustomerKey? customer = CustomerKey.Read(request, isCopy ? CustomerKey.Source : CustomerKey.Own);
        if (customer is null)
            return null;
        InnerKey key = InnerKey.Generate();
        return new ClientKey(customer.Bytes.ToArray(), new InnerSeal(Wrap(key, customer)) { Salt = OpenSeal.NewSalt() }, key);
    }

    /// <summary>Opens the seal of a stored object; null if it has none.</summary>
    /// <param name="request">The request.</param>
    /// <param name="seal">That of the version.</param>
    /// <param name="headers">Those with the client's key; null for <see cref="CustomerKey.Own"/>.</param>
    /// <exception cref="S3Exception">InvalidRequest if the client sends no key, or one that nothing needs; InvalidArgument if it is another key.</exception>
    public static async ValueTask<OpenSeal?> OpenAsync(S3Request request, InnerSeal? seal, CustomerKeyHeaders? headers = null)
    {
        using CustomerKey? customer = CustomerKey.Read(request, headers ?? CustomerKey.Own);
        if (seal?.Kind != InnerSealKind.InnerSealCustomer)
        {
            return customer is not null ? throw S3Error.InvalidRequest.Because("The encryption parameters are not applicable to this object.")
                : seal is null ? null
                : await UnwrapAsync(request, seal);
        }

        if (customer is null)
        {
            throw S3Error.InvalidRequest.Because(
                "The object was stored using a form of Server Side Encryption. The correct parameters must be provided to retrieve the object.");
        }

        return TryOpen(seal, customer) ?? throw S3Error.InvalidArgument.Because(
            "The object was stored with a different customer key. Send the key that was used for the upload.");
    }

    /// <summary>Opens the seal of an upload, for a part or its end; null if it has none.</summary>
    /// <exception cref="S3Exception">InvalidRequest unless the client sends the key with which the upload began.</exception>
    public static async ValueTask<OpenSeal?> OfUploadAsync(S3Request request, UploadRow upload)
    {
        using CustomerKey? customer = CustomerKey.Read(request, CustomerKey.Own);
        if (upload.InnerSeal is not { Kind: InnerSealKind.InnerSealCustomer } seal)
        {
            if (customer is not null)
            {
                throw S3Error.InvalidRequest.Because(
                    "The multipart upload initiate did not request encryption. Please resend the request without sending encryption parameters.");
            }

            return upload.InnerSeal is null ? null : await UnwrapAsync(request, upload.InnerSeal);
        }

        if (customer is null)
        {
            throw S3Error.InvalidRequest.Because(
                "The multipart upload initiate requested encryption. Subsequent part requests must include the appropriate encryption parameters.");
        }

        return TryOpen(seal, customer)
            ?? throw S3Error.InvalidRequest.Because("The provided encryption parameters did not match the ones used originally.");
    }

    private static InnerSeal Wrap(InnerKey key, CustomerKey customer)
    {
        ByteString salt = OpenSeal.NewSalt();
        return new InnerSeal
        {
            Kind = InnerSealKind.InnerSealCustomer,
            Key = ByteString.CopyFrom(key.Wrap(customer.Bytes, CustomerKey.PurposeOf(salt.Span))),
            KeySalt = salt,
        };
    }

    private static async Task<InnerSeal> WrapAsync(IKeyring keyring, InnerKey key, KmsHeaders kms, CancellationToken cancel) => new()
    {
        Kind = InnerSealKind.InnerSealKms,
        Key = ByteString.CopyFrom(await keyring.WrapAsync(KeyName.Of(kms.KeyId), key, kms.Context, cancel)),
        KeyId = kms.KeyId,
        Context = ByteString.CopyFrom(kms.Context),
        BucketKey = kms.HasBucketKey,
    };

    private static OpenSeal? TryOpen(InnerSeal seal, CustomerKey customer)
        => InnerKey.TryUnwrap(seal.Key.Span, customer.Bytes, CustomerKey.PurposeOf(seal.KeySalt.Span)) is { } key ? new OpenSeal(seal, key) : null;

    private static async Task<OpenSeal> UnwrapAsync(S3Request request, InnerSeal seal)
        => new(seal, await request.Gate.Keyring.UnwrapAsync(KeyName.Of(seal.KeyId), seal.Key.Memory, seal.Context.Memory, request.Cancel));
}
