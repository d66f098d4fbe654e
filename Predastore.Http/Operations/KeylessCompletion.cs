using Predastore.Actors.Metadata;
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
        uint after = 0;
        while (true)
        {
            var list = new Actors.Metadata.ListParts
            {
                Bucket = request.Bucket, Key = request.Key, UploadId = Multipart.UploadId(request), After = after,
                Limit = PageParts,
            };
            QueryResult page = await request.Store.QueryAsync(new Query { ListParts = list }, request.Cancel);
            if (page.Upload is not { InnerSeal.Kind: InnerSealKind.InnerSealCustomer,
                ChecksumAlgorithm: ChecksumAlgorithm.ChecksumNone })
                return false;

            // ceph/s3-tests expects a refusal where parts of different kinds meet.
            kinds.UnionWith(page.Parts.Select(part => part.Row.Checksum?.Algorithm));
            if (!page.Truncated)
                return kinds.Count == 1;
            after = page.Parts[^1].Row.Number;
        }
    }
}
