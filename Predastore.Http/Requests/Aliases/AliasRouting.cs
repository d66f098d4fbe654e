using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using static Predastore.Http.Protocol.S3Operation;

namespace Predastore.Http.Requests.Aliases;

/// <summary>Recognizes a bucket alias in a request or its copy source, and refuses what an alias does not serve.</summary>
internal static class AliasRouting
{
    /// <exception cref="S3Exception">The alias does not serve the request, or the cluster is being upgraded.</exception>
    public static async ValueTask ApplyAsync(S3Request request)
    {
        // CreateBucket refuses the reserved suffix itself.
        if (RewindAlias.TryParse(request.Bucket, out RewindPoint? point) && request.Route.Operation != S3Operation.CreateBucket)
        {
            request.Alias = Open(request, point, request.VersionId);
            if (!Serves(request.Route.Operation))
            {
                // mc reports MethodNotAllowed for an upload as "already exists".
                throw (request.Route.Method == "GET" ? S3Error.MethodNotAllowed : S3Error.InvalidRequest).Because(
                    "A bucket alias is read-only, and serves only objects, their tags and attributes, and lists of objects. "
                    + "Send this request to the bucket itself.");
            }
        }
        else if (request.Route.Header == Routes.CopySource && CopySources.Find(request) is var (bucket, _, id)
            && RewindAlias.TryParse(bucket, out point))
        {
            // A condition on the copy source must see the name of the real bucket.
            request.SourceAlias = Open(request, point, id);
            await request.SourceAlias.FindBucketAsync();
        }
    }

    private static bool Serves(S3Operation operation) => operation
        is GetObject or HeadObject or GetObjectAttributes or GetObjectTagging or ListObjects or ListObjectsV2 or HeadBucket
        or GetBucketLocation or Preflight;

    private static BucketAlias Open(S3Request request, RewindPoint point, string versionId)
    {
        // An older replica would ignore the time, and answer with today's objects.
        if (request.Store.FeatureLevel < Feature.Rewind)
            throw Upgrading.Refusal("keep no rewind history");
        return versionId.Length == 0 ? new BucketAlias(request, point) : throw S3Error.InvalidArgument.With(
            "ArgumentName", "versionId", "A bucket alias shows the version that was current at its time. Omit the version ID.");
    }
}
