using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Requests.Encryption;

/// <summary>The inner seal of an object, with its key. Disposing it zeroes the key.</summary>
/// <param name="row">What is stored of it.</param>
/// <param name="key">The object's inner key, owned from here on.</param>
internal sealed class OpenSeal(InnerSeal row, InnerKey key) : IDisposable
{
    /// <summary>What is stored of it.</summary>
    public InnerSeal Row => row;

    /// <summary>The object's inner key.</summary>
    public InnerKey Key => key;

    /// <summary>Salt of the one write that this seal is used for.</summary>
    public ByteString Salt { get; init; } = NewSalt();

    /// <summary>True if it is made for bytes that are sealed already, those of the source of a copy.</summary>
    public bool KeepsBytes { get; init; }

    /// <summary>A random salt, for a write or for a key of a client.</summary>
    public static ByteString NewSalt() => ByteString.CopyFrom(RandomNumberGenerator.GetBytes(ChunkLayout.SaltBytes));

    /// <summary>Stores a body, sealed if there is a seal.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="body">Plain bytes.</param>
    /// <param name="length">Their number, or -1.</param>
    /// <param name="seal">Null if only the cluster's keys seal the object.</param>
    public static Task<IStagedObject> StageAsync(S3Request request, BucketRow bucket, Stream body, long length, OpenSeal? seal)
        => StageAsync(request.Store, bucket, body, length, seal, request.Cancel);

    /// <summary>The same outside a request.</summary>
    public static async Task<IStagedObject> StageAsync(
        IObjectStore store, BucketRow bucket, Stream body, long length, OpenSeal? seal, CancellationToken cancel)
    {
        if (seal is null)
            return await store.StageAsync(bucket, body, length, cancel);
        await using var chunks = new ChunkedBody(body, seal.Key, seal.Salt.Span);
        return await store.StageAsync(bucket, chunks, length < 0 ? length : ChunkLayout.SealedLength(length), cancel);
    }

    /// <summary>
    /// The ETag of a body: its MD5, except under a key of the client. There the MD5 would tell everybody who may list the bucket whether the object has
    /// bytes that he knows.
    /// </summary>
    public static string ETagOf(VerifiedBody body, OpenSeal? seal) => seal?.Row.Kind == InnerSealKind.InnerSealCustomer
        ? Convert.ToHexStringLower(seal.Key.ETagOf(body.Digest.Md5))
        : body.ETag;

    /// <summary>Describes a version whose one write was sealed with this.</summary>
    public InnerSeal OfVersion() => new(row) { Salt = Salt };

    /// <inheritdoc/>
    public void Dispose() => key.Dispose();
}
