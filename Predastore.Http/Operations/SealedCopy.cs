using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;

namespace Predastore.Http.Operations;

/// <summary>
/// A copy whose source or target has an inner seal. Within a bucket the sealed bytes stay, and only their inner key is wrapped anew. Otherwise the bytes
/// are opened, and sealed again if the target has a seal.
/// </summary>
internal static class SealedCopy
{
    /// <summary>The seal of the source, if a copy with a seal of the same kind can refer to the sealed bytes; else null.</summary>
    /// <param name="from">The source.</param>
    /// <param name="opened">Its seal; null for none.</param>
    /// <param name="target">Bucket of the copy.</param>
    public static OpenSeal? ToKeep(VersionRow from, OpenSeal? opened, BucketRow target)
        => from.BucketId == target.Id && from.DataCase != VersionRow.DataOneofCase.Inline ? opened : null;

    /// <summary>Reads the source, and stores its bytes as those of the target.</summary>
    /// <param name="request">The request.</param>
    /// <param name="source">The source, with its key.</param>
    /// <param name="target">Bucket of the copy.</param>
    /// <param name="put">Describes the copy but for its bytes.</param>
    /// <param name="algorithm">Checksum that the client asks for; null for that of the source.</param>
    /// <param name="seal">Seal of the copy; null for none.</param>
    public static async Task<CommandResult> MoveAsync(
        S3Request request, IObjectReader source, BucketRow target, PutVersion put, ChecksumAlgorithm? algorithm, OpenSeal? seal)
    {
        VersionRow from = source.Version.Version;

        // The copy has no parts, so clients could not verify a checksum made of those of parts.
        ChecksumAlgorithm wanted = algorithm
            ?? (from.Checksum is { Type: ChecksumType.ChecksumFullObject, Algorithm: not ChecksumAlgorithm.ChecksumNone } has
                ? has.Algorithm
                : ChecksumAlgorithm.ChecksumCrc64Nvme);
        long size = (long)from.Size;
        await source.StartAsync(0, size, request.Cancel);
        await using var copied = new ObjectBodyStream(source, request.Cancel);
        await using var body = new VerifiedBody(copied, new BodyExpectations(size, null, null, wanted, null, null), null);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, target, body, size, seal);
        (put.Version.Etag, put.Version.OldKmsKey) = (OpenSeal.ETagOf(body, seal), "");
        put.Version.Checksum = body.Digest.Checksum;
        put.Version.InnerSeal = seal?.OfVersion();
        return await request.Store.PutAsync(staged, put, request.Cancel);
    }
}
