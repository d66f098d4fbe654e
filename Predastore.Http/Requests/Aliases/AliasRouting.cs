using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using static Predastore.Http.Protocol.S3Operation;

namespace Predastore.Http.Requests.Aliases;

/// <summary>Recognizes a bucket alias in a request or its copy source, and refuses what an alias does not serve.</summary>
internal static class AliasRouting
{
    /// <exception cref="S3Exception">MethodNotAllowed, NoSuchBucket, InvalidArgument, NotImplemented.</exception>
    public static async ValueTask ApplyAsync(S3Request request)
    {
        // CreateBucket refuses the reserved suffix itself.
        if (IsAlias(request.Bucket) && request.Route.Operation != S3Operation.CreateBucket)
        {
            request.Alias = Open(request, request.Bucket, request.VersionId);
            if (!Serves(request.Route.Operation))
            {
                throw S3Error.MethodNotAllowed.Because(
                    "A bucket alias is read-only, and serves only objects, their tags and attributes, and lists of objects. "
                    + "Send this request to the bucket itself.");
            }
        }
        else if (request.Route.Header == Routes.CopySource && CopySources.Find(request) is var (bucket, _, id) && IsAlias(bucket))
        {
            // A condition on the copy source must see the name of the real bucket.
            request.SourceAlias = Open(request, bucket, id);
            await request.SourceAlias.FindBucketAsync();
        }
    }

    private static bool IsAlias(string bucket) => bucket.EndsWith(RewindAlias.Suffix, StringComparison.Ordinal);

    private static bool Serves(S3Operation operation) => operation
        is GetObject or HeadObject or GetObjectAttributes or GetObjectTagging or ListObjects or ListObjectsV2 or HeadBucket
        or GetBucketLocation or Preflight;

    private static BucketAlias Open(S3Request request, string name, string versionId)
    {
        if (!RewindAlias.TryParse(name, out RewindPoint? point))
        {
            throw S3Error.NoSuchBucket.Because(
                "The name is not a valid bucket alias. Write the bucket and a UTC time, as in photos-20270131t120000z-s3alias.");
        }

        // An older replica would ignore the time, and answer with today's objects.
        if (request.Store.FeatureLevel < Feature.Rewind)
            throw Upgrading.Refusal("keep no rewind history");
        return versionId.Length == 0 ? new BucketAlias(request, point) : throw S3Error.InvalidArgument.With(
            "ArgumentName", "versionId", "A bucket alias shows the version that was current at its time. Omit the version ID.");
    }
}
