using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>
/// Checks what clients request as server-side encryption, and says how an object is sealed. The cluster's own keys seal every object with AES-256, which
/// S3 calls AES256. A key of the client or of the keyring seals it in addition.
/// </summary>
internal static class ServerSideEncryption
{
    private const string Aes256 = KmsHeaders.Aes256;

    /// <summary>Refuses what is wrong, whatever the object is.</summary>
    /// <exception cref="S3Exception">InvalidArgument for what contradicts itself, and as <see cref="CustomerKey.Read"/>.</exception>
    public static void Require(S3Request request)
    {
        string? method = request.Header(KmsHeaders.Method);
        if (method is not null && request.Route.Operation is S3Operation.GetObject or S3Operation.HeadObject or S3Operation.GetObjectAttributes)
            throw Wrong(KmsHeaders.Method, $"{KmsHeaders.Method} header is not supported for this operation.");
        if (method is not null && CustomerKey.IsGiven(request, CustomerKey.Own))
            throw Wrong(KmsHeaders.Method, "Server Side Encryption with Customer provided key is incompatible with the encryption method specified");
        CustomerKey.Read(request, CustomerKey.Own)?.Dispose();
        CustomerKey.Read(request, CustomerKey.Source)?.Dispose();
        switch (method)
        {
            case KmsHeaders.Kms:
                KmsHeaders.ReadContext(request);
                return;
            case "aws:kms:dsse":
                throw S3Error.NotImplemented.Because("Encryption with aws:kms:dsse is not implemented. Use aws:kms.");
            case null or Aes256:
                break;
            default:
                throw Wrong(KmsHeaders.Method, "The encryption method specified is not supported");
        }

        if (request.Header(KeyName.Header) is not null)
            throw Wrong(KeyName.Header, "The key id is only for the encryption method aws:kms");
        if (request.Header(KmsHeaders.ContextHeader) is not null)
            throw Wrong(KmsHeaders.ContextHeader, "The context is only for the encryption method aws:kms");
    }

    /// <summary>True if a way of sealing is asked for.</summary>
    public static bool IsAsked(S3Request request) => request.Header(KmsHeaders.Method) is not null || CustomerKey.IsGiven(request, CustomerKey.Own);

    /// <summary>True if SSE-S3 is asked for and can be recorded. Replicas of the object must then be encrypted.</summary>
    public static bool RecordsSseS3(S3Request request)
        => request.Header(KmsHeaders.Method) == Aes256 && request.Store.FeatureLevel >= Feature.DegradedReplicas;

    /// <summary>Says how the object is sealed.</summary>
    /// <param name="request">The request.</param>
    /// <param name="seal">Its inner seal; null for none.</param>
    public static void Write(S3Request request, InnerSeal? seal)
    {
        var headers = request.Response.Headers;
        switch (seal?.Kind)
        {
            case InnerSealKind.InnerSealCustomer:
                // Who completes an upload need not send the key.
                headers[CustomerKey.Own.Algorithm] = Aes256;
                if (request.Header(CustomerKey.Own.Md5) is { } md5)
                    headers[CustomerKey.Own.Md5] = md5;
                return;
            case InnerSealKind.InnerSealKms:
                headers[KmsHeaders.Method] = KmsHeaders.Kms;
                headers[KeyName.Header] = seal.KeyId;
                if (seal.BucketKey)
                    headers[KmsHeaders.BucketKeyHeader] = "true";
                if (!seal.Context.IsEmpty && request.Route.Operation is S3Operation.PutObject or S3Operation.CopyObject or S3Operation.CreateMultipartUpload)
                    headers[KmsHeaders.ContextHeader] = seal.Context.ToBase64();
                return;
            default:
                headers[KmsHeaders.Method] = Aes256;
                return;
        }
    }

    private static S3Exception Wrong(string header, string message) => S3Error.InvalidArgument.With("ArgumentName", header, message);
}
