using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Operations;

/// <summary>The check of PutBucketEncryption. With an unusable default key, every upload to the bucket would fail.</summary>
internal static class BucketEncryption
{
    /// <summary>Uses the key that a change of a bucket makes its default, as an upload would.</summary>
    /// <exception cref="S3Exception">The key does not exist, or is disabled.</exception>
    public static async Task RequireUsableKeyAsync(S3Request request, UpdateBucket change)
    {
        if (!change.PutDocuments.TryGetValue(BucketSettings.Encryption.Document, out ByteString? document)
            || DefaultEncryption.Read(document.ToByteArray()).KeyId is not { } keyId)
            return;
        using var trial = InnerKey.Generate();
        await request.Gate.Keyring.WrapAsync(KeyName.Of(keyId), trial, ReadOnlyMemory<byte>.Empty, request.Cancel);
    }
}
