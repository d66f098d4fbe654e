using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>
/// The metadata asks for the key of an SSE-C upload if its parts have checksums. But SDKs add a checksum to every part by
/// themselves, and AWS asks only if the upload was created with an algorithm.
/// </summary>
internal static class KeylessCompletion
{
    private const uint PageParts = 1000;

    /// <summary>True for an SSE-C upload that names no algorithm, and whose parts all have the same kind of checksum.</summary>
    public static async Task<bool> IsAllowedAsync(S3Request request)
    {
        var kinds = new HashSet<ChecksumAlgorithm?>();
        var list = new Actors.Metadata.ListParts
        {
            Bucket = request.Bucket, Key = request.Key, UploadId = Multipart.UploadId(request), Limit = PageParts,
        };
        await foreach (QueryResult page in request.Store.PagesAsync(new Query { ListParts = list }, request.Cancel))
        {
            if (page.Upload is not { InnerSeal.Kind: InnerSealKind.InnerSealCustomer,
                ChecksumAlgorithm: ChecksumAlgorithm.ChecksumNone })
                return false;

            // ceph/s3-tests expects a refusal where parts of different kinds meet.
            kinds.UnionWith(page.Parts.Select(part => part.Row.Checksum?.Algorithm));
        }

        return kinds.Count == 1;
    }
}
